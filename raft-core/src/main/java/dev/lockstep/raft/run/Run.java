package dev.lockstep.raft.run;

import dev.lockstep.raft.model.Entry;
import dev.lockstep.raft.model.EntryKind;
import dev.lockstep.raft.model.Payload;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * One or more consecutive entries of the same term, kind and timestamp, whose payloads follow each
 * other in one array. Immutable.
 *
 * <p>Entries and parts of a run share that array. Code that keeps a part for long must {@linkplain
 * #compact compact} it.
 */
public final class Run extends Entries {
    private final long term;
    private final long firstIndex;
    private final EntryKind kind;
    private final long timestampMillis;
    private final Payload bytes;

    /**
     * From position {@link #from} on, the offset in {@link #bytes} of each payload, and then the
     * end of the last. Null if there is one payload, which has all the bytes.
     */
    private final int @Nullable [] offsets;

    private final int from;
    private final int size;

    private Run(
            long term,
            long firstIndex,
            EntryKind kind,
            long timestampMillis,
            Payload bytes,
            int @Nullable [] offsets,
            int from,
            int size) {
        this.term = term;
        this.firstIndex = firstIndex;
        this.kind = kind;
        this.timestampMillis = timestampMillis;
        this.bytes = bytes;
        this.offsets = offsets;
        this.from = from;
        this.size = size;
    }

    /** Returns a run of one, which shares the entry's payload. */
    public static Run of(Entry entry) {
        return new Run(
                entry.term(),
                entry.index(),
                entry.kind(),
                entry.timestampMillis(),
                entry.payload(),
                null,
                0,
                1);
    }

    /**
     * Splits the payload of an entry, which gives the first index, into those of a run.
     *
     * @param offsets 0, and then the end of each payload. It must not be modified afterwards
     * @throws IllegalArgumentException if the offsets do not ascend from 0 to the payload's size,
     *     or an index overflows
     */
    public static Run split(Entry joined, int[] offsets) {
        int size = offsets.length - 1;
        boolean isValid =
                size > 0
                        && offsets[0] == 0
                        && offsets[size] == joined.payload().size()
                        && joined.index() + size > 0;
        for (int i = 0; i < size; i++) {
            isValid &= offsets[i] <= offsets[i + 1];
        }
        if (!isValid) {
            throw new IllegalArgumentException(
                    "the run at " + joined.position() + " has invalid offsets or too many entries");
        }
        return new Run(
                joined.term(),
                joined.index(),
                joined.kind(),
                joined.timestampMillis(),
                joined.payload(),
                offsets,
                0,
                size);
    }

    /** Returns this run with further entries, and copies all payloads into a new array. */
    public Run followedBy(List<Payload> payloads) {
        int[] joined = ownOffsets(size + payloads.size());
        for (int i = 0; i < payloads.size(); i++) {
            joined[size + i + 1] = joined[size + i] + payloads.get(i).size();
        }
        ByteBuffer all = ByteBuffer.allocate(joined[joined.length - 1]);
        payloads().writeTo(all);
        for (int i = 0; i < payloads.size(); i++) {
            payloads.get(i).writeTo(all);
        }
        return with(kind, Payload.wrap(all.array()), joined);
    }

    public long term() {
        return term;
    }

    public long firstIndex() {
        return firstIndex;
    }

    @Override
    public long lastIndex() {
        return firstIndex + size - 1;
    }

    public EntryKind kind() {
        return kind;
    }

    public long timestampMillis() {
        return timestampMillis;
    }

    @Override
    public int size() {
        return size;
    }

    @Override
    public Entry get(int position) {
        return entry(position, payload(position));
    }

    /** Like {@link #get}, with a payload that does not keep the rest of the run reachable. */
    public Entry getCompact(int position) {
        if (size == 1) {
            return entry(position, payload(position).compact());
        }
        int start = offset(Objects.checkIndex(position, size));
        byte[] own = new byte[offset(position + 1) - start];
        bytes.writeTo(ByteBuffer.wrap(own), 0, start, own.length);
        return entry(position, Payload.wrap(own));
    }

    private Entry entry(int position, Payload payload) {
        return new Entry(term, firstIndex + position, kind, timestampMillis, payload);
    }

    private Payload payload(int position) {
        return bytes.slice(offset(Objects.checkIndex(position, size)), offset(position + 1));
    }

    /**
     * Returns the first entry with all payloads as its own. This is the reverse of {@link #split}.
     */
    public Entry joined() {
        return entry(0, payloads());
    }

    /** Returns all payloads as one. */
    public Payload payloads() {
        return bytes.slice(offset(0), offset(size));
    }

    /** Returns the size of the first {@code count} payloads. */
    public int payloadBytes(int count) {
        return offset(count) - offset(0);
    }

    private int offset(int position) {
        return offsets == null ? position * bytes.size() : offsets[from + position];
    }

    @Override
    public long weightBytes() {
        return weightBytes(size);
    }

    /** Returns the weight of the first {@code count} entries. */
    public long weightBytes(int count) {
        return (long) Entry.OVERHEAD_BYTES * count + payloadBytes(count);
    }

    /** Returns how many of the first entries together weigh no more than the limit. */
    public int countWithin(long limitBytes) {
        int fitting = 0;
        int highest = size;
        for (int probe = size; fitting < highest; probe = (fitting + highest + 1) >>> 1) {
            if (weightBytes(probe) <= limitBytes) {
                fitting = probe;
            } else {
                highest = probe - 1;
            }
        }
        return fitting;
    }

    /** Returns the entries between two indexes, both included. At least one must be in this run. */
    public Run between(long first, long last) {
        int start = (int) Math.max(0, first - firstIndex);
        int count = (int) (Math.min(last, lastIndex()) - firstIndex + 1) - start;
        assert count > 0 : first + ".." + last + " is outside " + firstIndex + ".." + lastIndex();
        return count == size
                ? this
                : new Run(
                        term,
                        firstIndex + start,
                        kind,
                        timestampMillis,
                        bytes,
                        offsets,
                        from + start,
                        count);
    }

    /** Returns an equal run that keeps little more than its own entries reachable. */
    @SuppressWarnings("ReferenceEquality") // the very same object is meant
    public Run compact() {
        Payload own = payloads();
        Payload compact = own.compact();
        // An empty slice refers to no array, but this run still does.
        boolean isCompact =
                compact == own
                        && (own.size() > 0 || bytes.size() == 0)
                        && (offsets == null || offsets.length <= 2 * size);
        return isCompact ? this : with(kind, compact, ownOffsets(size));
    }

    /** Returns the run of each entry's {@link Entry#forWitness}. */
    public Run forWitness() {
        return kind == EntryKind.CONFIGURATION || kind == EntryKind.POSITION
                ? this
                : with(EntryKind.POSITION, Payload.EMPTY, new int[size + 1]);
    }

    /** Returns the offsets in {@link #payloads}, in an array for the given number of entries. */
    private int[] ownOffsets(int count) {
        int[] own = new int[count + 1];
        for (int i = 1; i <= size; i++) {
            own[i] = payloadBytes(i);
        }
        return own;
    }

    private Run with(EntryKind newKind, Payload payloads, int[] newOffsets) {
        int count = newOffsets.length - 1;
        return new Run(
                term,
                firstIndex,
                newKind,
                timestampMillis,
                payloads,
                count == 1 ? null : newOffsets,
                0,
                count);
    }

    @Override
    public int runCount() {
        return 1;
    }

    @Override
    public Run run(int number) {
        Objects.checkIndex(number, 1);
        return this;
    }
}
