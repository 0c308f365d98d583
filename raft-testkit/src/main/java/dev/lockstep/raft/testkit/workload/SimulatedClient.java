package dev.lockstep.raft.testkit.workload;

import dev.lockstep.raft.spi.ReadLevel;
import dev.lockstep.raft.testkit.check.Operation;
import dev.lockstep.raft.testkit.engine.VirtualTime;
import dev.lockstep.raft.testkit.host.SimulatedCluster;
import dev.lockstep.raft.testkit.host.SimulatedMachine;
import dev.lockstep.raft.testkit.sim.SeededRandom;
import java.time.Duration;

/** Sends one request at a time, each to a random machine. */
final class SimulatedClient<I, O> {
    private static final long MAX_STALE_NANOS = 3_000_000_000L;

    private final SimulatedCluster cluster;
    private final Workload<I, O> workload;
    private final VirtualTime time;
    private final SeededRandom random;
    private final int number;
    private boolean stopped;

    /** The highest log index that this client has observed. */
    private long seenIndex;

    SimulatedClient(SimulatedCluster cluster, Workload<I, O> workload, int number) {
        this.cluster = cluster;
        this.workload = workload;
        this.time = cluster.time();
        this.number = number;
        this.random = time.random().fork("client " + number);
    }

    void start() {
        think();
    }

    /** Stops new requests. */
    void stop() {
        stopped = true;
    }

    private void think() {
        if (!stopped) {
            long most = workload.setup().maxThinkNanos();
            time.after(1 + random.nextLong(most), "client", this::ask);
        }
    }

    private void ask() {
        if (stopped) {
            return;
        }
        SimulatedMachine machine = random.pick(cluster.machines());
        if (machine.isResponsive()) {
            I input = workload.application().draw(random);
            new ClientOperation<>(workload, machine, number, input)
                    .at(randomLevel())
                    .then(this::ended)
                    .begin();
        } else {
            think();
        }
    }

    private void ended(ClientOperation<I, O> attempt, Operation.Outcome outcome) {
        seenIndex = Math.max(seenIndex, attempt.seenIndex());
        think();
    }

    private ReadLevel randomLevel() {
        return switch (random.nextInt(6)) {
            case 0 -> ReadLevel.LOCAL;
            case 1 -> ReadLevel.sequential(seenIndex);
            case 2 ->
                    ReadLevel.boundedStaleness(Duration.ofNanos(random.nextLong(MAX_STALE_NANOS)));
            case 3, 4 -> ReadLevel.LEASE;
            default -> ReadLevel.LINEARIZABLE;
        };
    }
}
