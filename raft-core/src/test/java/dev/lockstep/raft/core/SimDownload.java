package dev.lockstep.raft.core;

import static dev.lockstep.raft.core.CoreProbe.OPTIONS;
import static dev.lockstep.raft.core.CoreProbe.at;
import static dev.lockstep.raft.core.CoreProbe.id;
import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.core.event.Effect;
import dev.lockstep.raft.core.event.Event;
import dev.lockstep.raft.core.event.SnapshotEvent;
import dev.lockstep.raft.core.event.SnapshotTask;
import dev.lockstep.raft.message.FetchSnapshot;
import dev.lockstep.raft.message.InstallSnapshot;
import dev.lockstep.raft.message.SnapshotChunk;
import dev.lockstep.raft.model.HardState;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.SnapshotId;
import java.util.Comparator;
import java.util.HashSet;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.SplittableRandom;

/**
 * A follower's core that downloads a snapshot over a link with a round trip of 50 ms. The source
 * answers each request with one chunk, as every version does. A restarted download fails the test.
 */
final class SimDownload {
    private static final long ONE_WAY_NANOS = 25_000_000;
    private static final long LIMIT_NANOS = 1000_000_000_000L;

    double loss;
    long jitterNanos;
    long storeNanos;
    long queueBytes = 8 << 20;
    int secondHalfChunkBytes;

    /** The chunks that arrived more than once. */
    int duplicates;

    /** The most bytes that were sent and not yet stored. */
    long peakBytes;

    private record Action(long nanos, long sequence, Runnable task) {}

    private final PriorityQueue<Action> actions =
            new PriorityQueue<>(
                    Comparator.comparingLong(Action::nanos).thenComparingLong(Action::sequence));
    private final CoreProbe follower = CoreProbe.follower(OPTIONS, 3, new HardState(5, null));
    private final SplittableRandom random = new SplittableRandom(1);
    private final Set<Long> delivered = new HashSet<>();
    private final double byteNanos;
    private final int chunkBytes;
    private final SnapshotId file;
    private byte[] content = new byte[0];
    private long now;
    private long sequence;
    private long linkFreeNanos;
    private long stored;

    SimDownload(int megabits, int chunkBytes, long fileBytes) {
        this.byteNanos = 8000.0 / megabits;
        this.chunkBytes = chunkBytes;
        this.secondHalfChunkBytes = chunkBytes;
        this.storeNanos = chunkBytes; // 1 GB/s
        this.file = new SnapshotId(at(5, 9), fileBytes, 1);
    }

    double utilization() {
        return file.bytes() * byteNanos / now;
    }

    SimDownload run() {
        content = new byte[Math.max(chunkBytes, secondHalfChunkBytes)];
        schedule(0, this::offer);
        while (stored < file.bytes()) {
            Action action = actions.remove();
            assertThat(action.nanos).isLessThan(LIMIT_NANOS);
            follower.passTime(action.nanos - now);
            now = action.nanos;
            action.task.run();
            for (FetchSnapshot request : follower.sentTo(2, FetchSnapshot.class)) {
                transmit(now, () -> serve(request));
            }
            for (Effect.Snapshots effect : follower.effects(Effect.Snapshots.class)) {
                assertThat(effect.work()).isInstanceOf(SnapshotTask.StoreChunk.class);
                schedule(now + storeNanos, () -> store((SnapshotTask.StoreChunk) effect.work()));
            }
        }
        return this;
    }

    private void offer() {
        follower.receive(2, new InstallSnapshot(5, file.position(), 9, id(2)));
        schedule(now + CoreProbe.ELECTION_NANOS / 2, this::offer);
    }

    private void serve(FetchSnapshot request) {
        if (linkFreeNanos - now >= queueBytes * byteNanos) {
            return;
        }
        long offset = request.offset();
        int limit = offset < file.bytes() / 2 ? chunkBytes : secondHalfChunkBytes;
        int size = (int) Math.min(limit, file.bytes() - offset);
        SnapshotChunk chunk =
                request.atLeast() > file.position().index()
                        ? SnapshotChunk.NONE
                        : new SnapshotChunk(file, offset, Payload.wrap(content, 0, size));
        boolean isData = chunk.bytes().size() > 1;
        if (isData) {
            peakBytes = Math.max(peakBytes, offset + size - stored);
        }
        linkFreeNanos =
                Math.max(now, linkFreeNanos) + (long) ((chunk.bytes().size() + 64) * byteNanos);
        transmit(
                linkFreeNanos,
                () -> {
                    duplicates += isData && !delivered.add(offset) ? 1 : 0;
                    follower.receive(2, chunk);
                });
    }

    private void store(SnapshotTask.StoreChunk chunk) {
        assertThat(chunk.offset()).isEqualTo(stored);
        stored += chunk.bytes().size();
        if (stored < file.bytes()) {
            follower.event(new Event.Snapshots(new SnapshotEvent.Stored(file, stored)));
        }
    }

    private void transmit(long sentNanos, Runnable arrival) {
        if (random.nextDouble() >= loss) {
            schedule(sentNanos + ONE_WAY_NANOS + random.nextLong(jitterNanos + 1), arrival);
        }
    }

    private void schedule(long nanos, Runnable task) {
        actions.add(new Action(nanos, sequence++, task));
    }
}
