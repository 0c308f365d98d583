package dev.lockstep.raft.runtime.comparison;

import dev.lockstep.raft.core.divergence.DivergenceGuard;
import dev.lockstep.raft.message.Standing;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.StateHash;
import dev.lockstep.raft.runtime.logging.Loggers;
import dev.lockstep.raft.spi.EventLoop;
import dev.lockstep.raft.spi.LogStore;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.LongBuffer;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * The latest hash of a state from which a replica has answered. The next process must reach the
 * same hash when it replays that index, even if all other replicas have changed alike. Confined to
 * the core loop.
 *
 * <p>The record consists of 8-byte numbers: the version, the index, the log's hash, the scheme and
 * the state's hash, and then the key and hash of each part.
 */
public final class RecordedHash {
    private static final Logger LOG = Loggers.of(RecordedHash.class);
    private static final long VERSION = 1;
    private static final int HEADER_NUMBERS = 5;

    private final LogStore store;
    private final GroupId group;
    private final EventLoop writer;

    /** Guarded by {@code this}. */
    private @Nullable Payload unwritten;

    /** The hash of the previous process, until the replay has been checked. */
    private @Nullable StateHash earlier;

    private boolean isBeingChecked;
    private long index;

    /** Reads the record. Called on the log thread. */
    public RecordedHash(LogStore store, GroupId group, EventLoop writer) {
        this.store = store;
        this.group = group;
        this.writer = writer;
        this.earlier = decode(store.recordedHash(group).asByteBuffer().asLongBuffer());
        this.index = earlier == null ? 0 : earlier.index();
    }

    /** Returns the index of the latest record, or 0. */
    long index() {
        return index;
    }

    @Nullable StateHash earlier() {
        return earlier;
    }

    /** Returns whether the replay has reached the record's index, and its hash is to come. */
    boolean isBeingChecked() {
        return isBeingChecked && earlier != null;
    }

    void startCheck() {
        isBeingChecked = true;
    }

    void skipCheck() {
        earlier = null;
    }

    /** Compares a hash with that of the previous process, or returns null for another index. */
    @Nullable Standing check(StateHash hash) {
        StateHash expected = earlier;
        if (expected == null || expected.index() != hash.index()) {
            return null;
        }
        earlier = null;
        return DivergenceGuard.standingOfReplay(hash, expected);
    }

    /** Clears the record, because an operator has accepted the state. */
    void forget() {
        if (earlier != null) {
            earlier = null;
            index = 0;
            write(Payload.EMPTY);
        }
    }

    void record(StateHash hash) {
        index = hash.index();
        ByteBuffer bytes =
                ByteBuffer.allocate((HEADER_NUMBERS + 2 * hash.parts().size()) * Long.BYTES);
        bytes.putLong(VERSION).putLong(hash.index()).putLong(hash.log()).putLong(hash.scheme());
        bytes.putLong(StateHash.Part.MACHINE.of(hash));
        hash.parts().forEach((key, part) -> bytes.putLong(key).putLong(part));
        write(Payload.wrap(bytes.array()));
    }

    /** Runs an action on another thread, once the records so far are written. */
    void afterWrites(Runnable then) {
        writer.execute(then);
    }

    private void write(Payload record) {
        if (swapUnwritten(record) == null) {
            writer.execute(this::writeLatest);
        }
    }

    private synchronized @Nullable Payload swapUnwritten(@Nullable Payload next) {
        Payload previous = unwritten;
        unwritten = next;
        return previous;
    }

    private void writeLatest() {
        Payload record = swapUnwritten(null);
        try {
            if (record != null) {
                store.recordHash(group, record);
            }
        } catch (IOException | IllegalStateException e) { // the log reports a full or failed disk
            LOG.debug("{}: the state hash was not recorded, so an older one stays", group, e);
        }
    }

    private static @Nullable StateHash decode(LongBuffer numbers) {
        if (numbers.remaining() < HEADER_NUMBERS || numbers.get() != VERSION) {
            return null;
        }
        long index = numbers.get();
        long log = numbers.get();
        long scheme = numbers.get();
        long hash = numbers.get();
        Map<Long, Long> parts = new HashMap<>();
        while (numbers.remaining() >= 2) {
            parts.put(numbers.get(), numbers.get());
        }
        return scheme == 0
                ? new StateHash(index, log, 0, true, hash, 0, 0, parts)
                : new StateHash(index, log, 0, false, 0, scheme, hash, parts);
    }
}
