package dev.lockstep.raft.storage.index;

import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.storage.format.CorruptDataException;
import dev.lockstep.raft.storage.format.RecordHeader;
import dev.lockstep.raft.storage.format.ValueCodec;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * A decoded REPLICA record.
 *
 * @param group the replica's group
 * @param incarnation the replica's incarnation
 * @param base the position before the first retained entry
 * @param terms the position of the first retained entry of each term
 * @param last the position of the last entry
 * @param lastTimestampMillis an upper bound on all entry timestamps so far
 * @param resetReason why it replaced an earlier replica, or null if it is the first
 */
public record ReplicaRecord(
        GroupId group,
        UUID incarnation,
        LogPosition base,
        List<LogPosition> terms,
        LogPosition last,
        long lastTimestampMillis,
        @Nullable ResetReason resetReason) {
    /** The maximum array length, which no writer's {@link EntryIndex} can have exceeded. */
    private static final long MAX_ENTRIES = Integer.MAX_VALUE - 8;

    public static ReplicaRecord read(RecordHeader head, ByteBuffer body)
            throws CorruptDataException {
        UUID incarnation = ValueCodec.uuid(body);
        LogPosition base = ValueCodec.position(body);
        LogPosition last = new LogPosition(head.term(), head.index());
        if (last.index() - base.index() > MAX_ENTRIES) {
            throw new CorruptDataException(
                    "too many entries for one log, from " + base + " to " + last);
        }
        List<LogPosition> terms = terms(body, base, last);
        long lastTimestampMillis = body.getLong();
        GroupId group = GroupId.of(ValueCodec.name(body));
        if (group.key() != head.group()) {
            throw new CorruptDataException(
                    "group '" + group + "' does not have the key of " + head);
        }
        return new ReplicaRecord(
                group, incarnation, base, terms, last, lastTimestampMillis, ResetReason.read(body));
    }

    /**
     * Describes the fields that must match the replayed log.
     *
     * @param readTimestampMillis the latest replayed timestamp; may exceed the record's if its
     *     writer could not read an entry
     */
    public String summary(long readTimestampMillis) {
        return ReplicaLog.summary(
                incarnation, base, terms, last, Math.max(lastTimestampMillis, readTimestampMillis));
    }

    /** Reads the first position of each term and checks that they lead from base to last. */
    private static List<LogPosition> terms(ByteBuffer body, LogPosition base, LogPosition last)
            throws CorruptDataException {
        int count = body.getInt();
        List<LogPosition> terms = new ArrayList<>();
        LogPosition before = base;
        for (int i = 0; i < count; i++) {
            LogPosition first = ValueCodec.position(body);
            boolean follows =
                    i == 0
                            ? first.index() == base.index() + 1 && first.term() >= base.term()
                            : first.index() > before.index() && first.term() > before.term();
            if (!follows) {
                throw new CorruptDataException(
                        first + " cannot follow " + before + " in a replica record");
            }
            terms.add(first);
            before = first;
        }
        boolean ends =
                count == 0
                        ? last.equals(base)
                        : before.term() == last.term() && before.index() <= last.index();
        if (!ends) {
            throw new CorruptDataException(
                    "a log with terms from " + terms + " cannot end at " + last);
        }
        return terms;
    }
}
