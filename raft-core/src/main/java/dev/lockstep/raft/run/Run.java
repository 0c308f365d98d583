package dev.lockstep.raft.run;

import dev.lockstep.raft.model.Entry;
import dev.lockstep.raft.model.EntryKind;
import dev.lockstep.raft.model.Payload;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * One or more consecutive entries of the same term, kind and timestamp. Immutable.
 *
 * <p>Each payload has its own bytes, so a state machine can keep one without a copy. The parts of a
 * run share its array of payloads. Code that keeps a part for long must {@linkplain #compact
 * compact} it.
 */
public final class Run extends Entries {
    private final long term;
    private final long firstIndex;
    private final EntryKind kind;
    private final long timestampMillis;
    private final Payload first;

    /** Has this run's payloads from position {@link #from} on. Null in a run of one. */
    private final @Nullable Shared shared;

    private final int from;
    private final int size;

    /** Payloads, with the total size of those before each position. */
    private static final class Shared {
        final Payload[] payloads;
        final int[] offsets;

        Shared(Payload[] payloads) {
            this.payloads = payloads;
            this.offsets = new int[payloads.length + 1];
            for (int i = 0; i < payloads.length; i++) {
                offsets[i + 1] = offsets[i] + payloads[i].size();
            }
        }
    }

    private Run(Entry first, @Nullable Shared shared, int from, int size) {
        this.term = first.term();
        this.firstIndex = first.index();
        this.kind = first.kind();
        this.timestampMillis = first.timestampMillis();
        this.first = first.payload();
        this.shared = size == 1 ? null : shared;
        this.from = from;
        this.size = size;
    }

    /** Returns a run of one, which shares the entry's payload. */
    public static Run of(Entry entry) {
        return new Run(entry, null, 0, 1);
    }

    /**
     * Copies the payload of an entry, which gives the first index, into those of a run.
     *
     * @param offsets 0, and then the end of each payload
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
        ByteBuffer all = joined.payload().asByteBuffer();
        Payload[] payloads = new Payload[size];
        for (int i = 0; i < size; i++) {
            byte[] own = new byte[offsets[i + 1] - offsets[i]];
            all.get(offsets[i], own);
            payloads[i] = Payload.wrap(own);
        }
        return of(joined).with(joined.kind(), payloads);
    }

    /** Returns this run with further entries. */
    public Run followedBy(List<Payload> further) {
        Payload[] payloads = payloads(size + further.size());
        for (int i = 0; i < further.size(); i++) {
            payloads[size + i] = further.get(i).compact();
        }
        return with(kind, payloads);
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
        return new Entry(term, firstIndex + position, kind, timestampMillis, payload(position));
    }

    public Payload payload(int position) {
        Objects.checkIndex(position, size);
        return shared == null ? first : shared.payloads[from + position];
    }

    /** Returns the size of the first {@code count} payloads. */
    public int payloadBytes(int count) {
        return shared == null
                ? count * first.size()
                : shared.offsets[from + count] - shared.offsets[from];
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
    public Run between(long low, long high) {
        int start = (int) Math.max(0, low - firstIndex);
        int count = (int) (Math.min(high, lastIndex()) - firstIndex + 1) - start;
        assert count > 0 : low + ".." + high + " is outside " + firstIndex + ".." + lastIndex();
        return count == size ? this : new Run(get(start), shared, from + start, count);
    }

    /** Returns an equal run that keeps little more than its own entries reachable. */
    @SuppressWarnings("ReferenceEquality") // the very same object is meant
    public Run compact() {
        if (shared != null) {
            return shared.payloads.length == size ? this : with(kind, payloads(size));
        }
        Payload own = first.compact(); // it may be part of a frame or of a batch from the disk
        return own == first ? this : with(kind, own);
    }

    /** Returns the run of each entry's {@link Entry#forWitness}. */
    public Run forWitness() {
        if (kind == EntryKind.CONFIGURATION || kind == EntryKind.POSITION) {
            return this;
        }
        Payload[] empty = new Payload[size];
        Arrays.fill(empty, Payload.EMPTY);
        return with(EntryKind.POSITION, empty);
    }

    /** Returns the payloads in a new array of the given length. */
    private Payload[] payloads(int length) {
        Payload[] own = new Payload[length];
        for (int i = 0; i < size; i++) {
            own[i] = payload(i);
        }
        return own;
    }

    private Run with(EntryKind newKind, Payload... payloads) {
        Entry start = new Entry(term, firstIndex, newKind, timestampMillis, payloads[0]);
        return new Run(start, new Shared(payloads), 0, payloads.length);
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
