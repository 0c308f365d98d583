package dev.lockstep.raft.runtime.turn;

import dev.lockstep.raft.model.ClusterId;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.runtime.liveness.HostFailureDetector;
import dev.lockstep.raft.runtime.log.HostLogMemory;
import dev.lockstep.raft.runtime.monitor.GroupView;
import dev.lockstep.raft.spi.Clock;
import dev.lockstep.raft.spi.Envelope;
import dev.lockstep.raft.spi.EventLoop;
import dev.lockstep.raft.spi.HostIdentity;
import dev.lockstep.raft.spi.MemoryBudget;
import dev.lockstep.raft.spi.Peers;
import dev.lockstep.raft.spi.RaftListener;
import dev.lockstep.raft.spi.RaftMetrics;
import dev.lockstep.raft.spi.Transport;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Sends nothing and records each flush. */
public record RecordingTransport(List<String> done) implements Transport {
    /** A loop of a host that has no groups. */
    public static CoreLoop coreLoop() {
        return coreLoop(Clock.SYSTEM, new ArrayList<>(), RaftMetrics.NONE);
    }

    public static GroupTurn turn(CoreLoop loop, String group) {
        return new GroupTurn(loop, loop.log(GroupId.of(group), new GroupView()));
    }

    public static CoreLoop coreLoop(Clock clock, List<String> done, RaftMetrics metrics) {
        HostIdentity identity =
                new HostIdentity(new ClusterId("c"), NodeId.of("n1"), new UUID(1, 1), 1, 1);
        MemoryBudget budget = new MemoryBudget(1L << 30);
        return new CoreLoop(
                clock,
                new RecordingTransport(done),
                metrics,
                budget,
                new HostLogMemory(budget, Integer.MAX_VALUE, Integer.MAX_VALUE),
                null,
                loop ->
                        new HostFailureDetector(
                                loop,
                                loop::send,
                                new NoGroups(),
                                new RaftListener() {},
                                identity,
                                1_000_000_000,
                                1));
    }

    private record NoGroups() implements HostFailureDetector.Groups {
        @Override
        public boolean leads(long group, long term) {
            return false;
        }

        @Override
        public void suspectLeader(long group, long term, NodeId leader) {}
    }

    @Override
    public void start(HostIdentity identity, Peers peers, Receiver receiver) {}

    @Override
    public @Nullable EventLoop loop() {
        return null;
    }

    @Override
    public boolean send(NodeId to, Envelope envelope) {
        return true;
    }

    @Override
    public void flush() {
        done.add("flush");
    }

    @Override
    public void close() {}
}
