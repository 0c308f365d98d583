package dev.lockstep.raft.harness.memory;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.EventSink;
import dev.lockstep.raft.spi.PreparedQuery;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.StateMachine;
import java.io.DataInputStream;
import java.io.IOException;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/**
 * Counts commands, and produces results and snapshots of the planned sizes. It retains nothing, so
 * the heap holds only the library's data. An empty command or query returns the count.
 */
final class SizedMachine implements StateMachine {
    private static final long SLOW_CALL_NANOS = 5_000_000;
    private static final byte[] PADDING = new byte[4096];

    private final HeapPlan plan;
    private final BooleanSupplier slow;
    private long count;

    SizedMachine(HeapPlan plan, BooleanSupplier slow) {
        this.plan = plan;
        this.slow = slow;
    }

    @Override
    public Payload apply(Command command) {
        count++;
        return query(command.payload());
    }

    @Override
    public Payload apply(Command command, EventSink events) {
        if (plan.events() && command.payload().size() > 0) {
            events.publish("changes", Payload.wrap(new byte[plan.resultBytes() / 2]));
        }
        return apply(command);
    }

    @Override
    public Payload query(Payload query) {
        return query.size() == 0 ? Payload.of(count) : result();
    }

    @Override
    public PreparedQuery<Payload> prepareQuery(Payload query) {
        return plan.concurrentQueries() && query.size() > 0 ? this::result : null;
    }

    private Payload result() {
        if (slow.getAsBoolean()) {
            LockSupport.parkNanos(SLOW_CALL_NANOS);
        }
        return Payload.wrap(new byte[plan.resultBytes()]);
    }

    @Override
    public SnapshotSource snapshot() {
        long captured = count;
        return out -> {
            out.writeLong(captured);
            for (int left = plan.stateBytes(); left > 0; left -= PADDING.length) {
                out.write(PADDING, 0, Math.min(left, PADDING.length));
            }
        };
    }

    @Override
    public void restore(DataInputStream in) throws IOException {
        count = in.readLong();
        in.skipNBytes(plan.stateBytes());
    }
}
