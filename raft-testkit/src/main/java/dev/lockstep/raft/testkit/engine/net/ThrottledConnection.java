package dev.lockstep.raft.testkit.engine.net;

import dev.lockstep.raft.spi.Lane;
import dev.lockstep.raft.spi.MemoryBudget;
import dev.lockstep.raft.testkit.engine.VirtualTime;
import dev.lockstep.raft.transport.netty.NettyOptions;
import dev.lockstep.raft.transport.netty.flow.LaneMemory;
import dev.lockstep.raft.transport.netty.flow.ReceiveDelay;
import dev.lockstep.raft.transport.netty.flow.SendWindow;
import java.util.ArrayDeque;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * One direction of a connection with limited bandwidth. Messages wait in lanes under the production
 * transport's flow control. They then enter an unbounded buffer, like that of a kernel or proxy, in
 * which nothing overtakes.
 */
final class ThrottledConnection {
    private static final long SECOND = 1_000_000_000;

    /** A large piece arrives in steps, so the receiver sees progress and the rate can change. */
    private static final int STEPS_PER_SECOND = 10;

    private static final long LOG_BYTES_PER_SNAPSHOT_CHUNK = 4 << 20;

    /** A message, or a piece of one. */
    private static final class Data {
        final Lane lane;
        final Runnable onTransmitted;
        long remainingBytes;
        long chargedBytes;

        Data(Lane lane, long bytes, Runnable onTransmitted) {
            this.lane = lane;
            this.remainingBytes = bytes;
            this.onTransmitted = onTransmitted;
        }
    }

    final SendWindow window;
    final ReceiveDelay receiveDelay;
    private final VirtualTime time;
    private final Wire wire;
    private final LongSupplier roundTripNanos;
    private final ArrayDeque<Data> log = new ArrayDeque<>();
    private final ArrayDeque<Data> snapshot = new ArrayDeque<>();
    private final ArrayDeque<Data> buffer = new ArrayDeque<>();
    private final LaneMemory logMemory;
    private final LaneMemory snapshotMemory;
    private @Nullable Data partlySent;
    private long logBytes;
    private long snapshotBytes;
    private long logBytesBeforeSnapshot;
    private boolean closed;

    ThrottledConnection(
            VirtualTime time, Wire wire, MemoryBudget budget, LongSupplier roundTripNanos) {
        logMemory = new LaneMemory(budget, Lane.LOG);
        snapshotMemory = new LaneMemory(budget, Lane.SNAPSHOT);
        this.time = time;
        this.wire = wire;
        this.roundTripNanos = roundTripNanos;
        window = new SendWindow(time.now());
        receiveDelay = new ReceiveDelay(time.now());
    }

    boolean hasCapacity(Lane lane) {
        return switch (lane) {
            case CONTROL -> true;
            case LOG ->
                    logBytes < NettyOptions.defaults().maxQueuedLogBytes() && !logMemory.isFull();
            case SNAPSHOT ->
                    snapshotBytes < NettyOptions.defaults().maxQueuedSnapshotBytes()
                            && !snapshotMemory.isFull();
        };
    }

    /** Returns the account of a bulk lane. Control messages never wait in a lane. */
    LaneMemory memory(Lane lane) {
        return lane == Lane.LOG ? logMemory : snapshotMemory;
    }

    /**
     * Queues a message, and runs the task once its last byte has been transmitted.
     *
     * @param bytes the size on the link, which may be scaled
     * @param heldBytes the memory that the message takes while it waits in its lane
     */
    void send(Lane lane, long bytes, long heldBytes, Runnable onTransmitted) {
        Data message = new Data(lane, bytes, onTransmitted);
        if (lane == Lane.CONTROL) {
            if (window.sendingControl(time.now())) {
                write(new Data(Lane.LOG, 0, this::probeArrived));
            }
            write(message);
            return;
        }
        (lane == Lane.LOG ? log : snapshot).addLast(message);
        message.chargedBytes = heldBytes;
        memory(lane).charge(heldBytes);
        count(lane, bytes);
        window.queued(lane, bytes, time.now());
        fillWindow();
    }

    /** Loses all that has not been transmitted. */
    void close() {
        closed = true;
        logMemory.close();
        snapshotMemory.close();
    }

    private void count(Lane lane, long bytes) {
        if (lane == Lane.LOG) {
            logBytes += bytes;
        } else {
            snapshotBytes += bytes;
        }
    }

    private void fillWindow() {
        while (!closed) {
            long allowance = window.allowance(time.now());
            Data message = allowance == 0 ? null : nextMessage();
            if (message == null) {
                return;
            }
            long bytes = Math.min(allowance, message.remainingBytes);
            message.remainingBytes -= bytes;
            count(message.lane, -bytes);
            boolean isLast = message.remainingBytes == 0;
            partlySent = isLast ? null : message;
            if (isLast) {
                memory(message.lane).release(message.chargedBytes);
            }
            boolean probed = window.sent(message.lane, bytes, time.now());
            write(
                    new Data(
                            message.lane,
                            bytes,
                            () -> {
                                if (isLast) {
                                    message.onTransmitted.run();
                                }
                                if (probed) {
                                    probeArrived();
                                }
                            }));
        }
    }

    private @Nullable Data nextMessage() {
        if (partlySent != null) {
            return partlySent;
        }
        if (log.isEmpty() || logBytesBeforeSnapshot >= LOG_BYTES_PER_SNAPSHOT_CHUNK) {
            logBytesBeforeSnapshot = 0;
            return snapshot.pollFirst();
        }
        logBytesBeforeSnapshot += snapshot.isEmpty() ? 0 : log.getFirst().remainingBytes;
        return log.removeFirst();
    }

    private void probeArrived() {
        time.after(roundTripNanos.getAsLong(), "probe", this::acknowledged);
    }

    private void acknowledged() {
        window.acknowledged(time.now());
        fillWindow();
    }

    private void write(Data data) {
        buffer.addLast(data);
        if (buffer.size() == 1) {
            transmit();
        }
    }

    private void transmit() {
        if (closed || buffer.isEmpty()) {
            return;
        }
        if (wire.isCut()) {
            time.after(SECOND / STEPS_PER_SECOND, "transmit", this::transmit);
            return;
        }
        long rate = wire.bytesPerSecond == 0 ? Long.MAX_VALUE : wire.bytesPerSecond;
        long bytes = Math.min(buffer.getFirst().remainingBytes, rate / STEPS_PER_SECOND + 1);
        time.after(bytes * SECOND / rate, "transmit", () -> transmitted(bytes));
    }

    private void transmitted(long bytes) {
        if (closed) {
            return;
        }
        Data data = buffer.getFirst();
        data.remainingBytes -= bytes;
        if (receiveDelay.read(data.lane == Lane.CONTROL, time.now())) {
            window.heard(time.now());
        }
        if (data.remainingBytes == 0) {
            buffer.removeFirst().onTransmitted.run();
        }
        transmit();
    }
}
