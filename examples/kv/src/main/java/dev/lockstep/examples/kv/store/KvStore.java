package dev.lockstep.examples.kv.store;

import dev.lockstep.examples.kv.notification.EventClasses;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.QuotaUse;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.EventSink;
import dev.lockstep.raft.spi.MemoryBudget;
import dev.lockstep.raft.spi.PublishingStateMachine;
import dev.lockstep.raft.spi.ScheduledCommand;
import dev.lockstep.raft.spi.SnapshotSource;
import java.io.DataInputStream;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The replicated state machine. Its commands and queries are {@link Request}s.
 *
 * <p>A command that throws halts every replica, so no client input causes an exception: a failed
 * operation returns an error reply, and every reply is bounded. Exceptions are reserved for bytes
 * that this version of the server never writes.
 */
public final class KvStore implements PublishingStateMachine {
    /**
     * The maximum value size. The result of APPEND depends on it, so it must be the same on all
     * nodes and in all versions.
     */
    public static final int MAX_VALUE_BYTES = 1024 * 1024;

    /** The error for a value larger than {@link #MAX_VALUE_BYTES}. */
    public static final String TOO_LONG =
            "ERR string exceeds maximum allowed size (proto-max-bulk-len)";

    private static final int NEWEST_SNAPSHOT_FORMAT = 2;

    // The number of expired keys that one log entry frees.
    static final int RECLAIM_KEYS_PER_BATCH = 256;
    static final int RECLAIM_KEYS_PER_TICK = 8192;

    /** Ticks run at multiples of this period, which limits them to ten a second. */
    private static final long TICK_PERIOD_MILLIS = 100;

    private static final Payload TICK = new Request.Tick().toPayload();

    private final int maxQueryBytes;
    private final Keyspace space = new Keyspace();
    private long lastIndex;
    private volatile Counts counts = new Counts(0, 0, StoredValue.NEVER);
    private volatile Memory memory = new Memory(0, MemoryLimit.NONE);
    private volatile int version = 1;
    private volatile int unreclaimedKeys;

    /** Creates a store for a host with the default memory budget. */
    public KvStore() {
        this(MemoryBudget.defaultLimitBytes());
    }

    /**
     * Creates a store that builds no reply larger than a quarter of its host's memory budget. The
     * limit applies to queries only, so it may differ between nodes.
     */
    public KvStore(long budgetBytes) {
        this.maxQueryBytes =
                (int)
                        Math.max(
                                BatchResult.LOG_BYTES,
                                Math.min(BatchResult.QUERY_BYTES, budgetBytes / 4));
    }

    /**
     * Statistics published to other threads after each command.
     *
     * @param keys the number of keys
     * @param volatileKeys the number of keys with a deadline
     * @param earliestDeadlineMillis the earliest deadline, or {@link Long#MAX_VALUE} if there is
     *     none
     */
    public record Counts(long keys, long volatileKeys, long earliestDeadlineMillis) {}

    public Counts counts() {
        return counts;
    }

    /** Returns the number of expired keys whose memory this replica has yet to free. */
    public int unreclaimedKeys() {
        return unreclaimedKeys;
    }

    /** The estimated size of the data, and its limit. */
    public record Memory(long usedBytes, MemoryLimit limit) {}

    public Memory memory() {
        return memory;
    }

    /**
     * Returns the highest {@link Operation#version} in the applied log, which is also the snapshot
     * format. Thread-safe.
     */
    public int version() {
        return version;
    }

    /** Returns the value of {@code notify-keyspace-events}. Thread-safe. */
    public EventClasses eventClasses() {
        return space.notifier().classes();
    }

    @Override
    public Payload apply(Command command, EventSink events) {
        space.notifier().publishTo(events);
        Request request = Request.read(command.payload());
        space.advanceTo(command.timestampMillis());
        space.reclaim(
                request instanceof Request.Tick ? RECLAIM_KEYS_PER_TICK : RECLAIM_KEYS_PER_BATCH);
        lastIndex = command.position().index();
        Payload answer =
                switch (request) {
                    case Request.Batch batch -> run(batch.operations());
                    case Request.Tick _, Request.Query _, Request.Fingerprint _ -> Payload.EMPTY;
                };
        count();
        return answer;
    }

    /**
     * Schedules a tick, which expires and frees keys when there are no writes. Replicas may differ
     * in what they have freed, which is harmless, because an extra tick changes no result.
     */
    @Override
    public @Nullable ScheduledCommand<Payload> nextScheduledPayload() {
        long neededMillis =
                unreclaimedKeys > 0 ? space.nowMillis() + 1 : counts.earliestDeadlineMillis();
        if (neededMillis > Long.MAX_VALUE - TICK_PERIOD_MILLIS) {
            return null;
        }
        return ScheduledCommand.at(
                neededMillis + Math.floorMod(-neededMillis, TICK_PERIOD_MILLIS), TICK);
    }

    /** Ticks and the members' memory limit are proposed without any client. */
    @Override
    public Map<String, QuotaUse> quotas() {
        Memory now = memory;
        return Map.of("maxmemory", new QuotaUse(now.usedBytes(), now.limit().bytes()));
    }

    @Override
    public boolean isUpkeep(Payload command) {
        return !(Request.read(command) instanceof Request.Batch batch)
                || batch.operations().stream()
                        .allMatch(
                                each ->
                                        each instanceof MemoryLimit.Change limit
                                                && !limit.isOverride());
    }

    private Payload run(List<Operation> operations) {
        if (version == 1 && operations.stream().anyMatch(operation -> operation.version() > 1)) {
            version = 2;
            space.enableRevisions();
        }
        BatchResult answers = new BatchResult(BatchResult.LOG_BYTES);
        for (Operation operation : operations) {
            if (!answers.hasCapacity()) {
                break;
            }
            Reply reply =
                    operation.mayGrow() && space.isFull()
                            ? Reply.failure(MemoryLimit.OOM)
                            : operation.runOn(space);
            if (operation instanceof Read && !answers.hasCapacityFor(reply)) {
                break; // retried as a query, which has a higher reply limit
            }
            if (operation instanceof Transaction && !answers.hasCapacityFor(reply)) {
                space.rollBack();
                break; // retried at the start of an entry, where its reply fits
            }
            space.commit();
            answers.add(reply);
        }
        return answers.toPayload();
    }

    @Override
    public Payload query(Payload payload) {
        Request request = Request.read(payload);
        return switch (request) {
            case Request.Query query -> answer(query);
            case Request.Fingerprint _ -> Digest.of(lastIndex, space).toPayload();
            case Request.Batch _, Request.Tick _ ->
                    throw new IllegalArgumentException(
                            "not a query: " + request.getClass().getSimpleName());
        };
    }

    @Override
    public SnapshotSource snapshot() {
        long index = lastIndex;
        int format = version;
        Keyspace frozen = space.copy();
        return out -> {
            out.writeByte(format);
            out.writeLong(index);
            frozen.writeTo(out, format);
        };
    }

    @Override
    public void restore(DataInputStream in) throws IOException {
        int format = in.readByte();
        if (format < 1 || format > NEWEST_SNAPSHOT_FORMAT) {
            throw new IllegalStateException(
                    "unsupported snapshot format "
                            + format
                            + "; this version reads formats 1 to "
                            + NEWEST_SNAPSHOT_FORMAT);
        }
        lastIndex = in.readLong();
        space.readFrom(in, format);
        version = format;
        count();
    }

    private void count() {
        unreclaimedKeys = space.unreclaimedKeys();
        memory = new Memory(space.usedBytes(), space.limit());
        counts = new Counts(space.size(), space.volatileKeys(), space.earliestDeadlineMillis());
    }

    private Payload answer(Request.Query query) {
        BatchResult answers = new BatchResult(maxQueryBytes);
        ExpiryAwareReadView view = new ExpiryAwareReadView(space, query.readerMillis());
        for (Read read : query.reads()) {
            if (!answers.hasCapacity()) {
                break;
            }
            Reply reply = read.answer(view);
            if (!answers.isEmpty() && (view.needsLog() || !answers.hasCapacityFor(reply))) {
                break;
            }
            if (view.needsLog()) {
                return BatchResult.retryThroughLog();
            }
            answers.add(reply);
        }
        return answers.toPayload();
    }
}
