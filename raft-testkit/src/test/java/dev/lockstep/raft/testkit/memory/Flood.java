package dev.lockstep.raft.testkit.memory;

import dev.lockstep.raft.model.Overloaded;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftSession;
import dev.lockstep.raft.testkit.engine.VirtualTime;
import dev.lockstep.raft.testkit.sim.SeededRandom;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** Sends bursts of writes and reads to random groups, without waiting for their results. */
final class Flood {
    private static final int MAX_BURST_CALLS = 400;
    private static final int MIN_BUFFER_BYTES = 8 << 10;
    private static final Payload QUERY = Payload.of(1);

    private final VirtualTime time;
    private final MemoryPlan plan;
    private final SeededRandom random;
    private final Map<RaftGroup, CompletableFuture<RaftSession>> sessions = new HashMap<>();

    Flood(VirtualTime time, MemoryPlan plan) {
        this.time = time;
        this.plan = plan;
        random = time.random().fork("flood");
    }

    /** Sends commands or asks for results of twice the budget, unless that takes too many calls. */
    void burst(MemoryNode node) {
        int callBytes = Math.max(plan.commandBytes(), plan.resultBytes());
        for (int i = Math.min(MAX_BURST_CALLS, 2 * plan.budgetBytes() / callBytes); i > 0; i--) {
            CompletableFuture<?> unused =
                    call(node.groups().get(random.nextInt(plan.groups())))
                            .exceptionally(
                                    error -> {
                                        if (error instanceof Overloaded) {
                                            time.sometimes().hit(MemorySimulation.REJECTED);
                                        }
                                        return Payload.EMPTY;
                                    });
        }
    }

    private CompletableFuture<Payload> call(RaftGroup group) {
        if (random.chance(0.3)) {
            return group.read(QUERY);
        }
        // A small command is a part of a larger buffer, which the host must not keep.
        byte[] buffer = new byte[Math.max(plan.commandBytes(), MIN_BUFFER_BYTES)];
        Payload command = Payload.wrap(buffer, 0, plan.commandBytes());
        if (plan.sessions() && random.nextBoolean()) {
            CompletableFuture<RaftSession> session =
                    sessions.computeIfAbsent(group, RaftGroup::openSession);
            if (session.isCompletedExceptionally()) {
                sessions.remove(group);
            } else if (session.isDone()) {
                return session.join().propose(command);
            }
        }
        return group.propose(command);
    }
}
