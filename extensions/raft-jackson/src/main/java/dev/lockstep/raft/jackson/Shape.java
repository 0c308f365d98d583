package dev.lockstep.raft.jackson;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import java.io.IOException;
import java.util.Comparator;
import org.jspecify.annotations.Nullable;

/**
 * The JSON form of one declared type. {@link Shapes} builds all shapes at start, so the input can
 * only select among them, and never names a class. Shapes are thread-safe once built.
 *
 * <p>The mapping is defined here, on Jackson's streaming API, because stored bytes must outlive any
 * change to the defaults of an object mapper. As a comparator, a shape gives the canonical order of
 * its values: total, consistent with {@code equals}, and the same in every process.
 */
abstract sealed class Shape implements Comparator<@Nullable Object>
        permits KeyedShape, OptionalShape, RecordShape, ScalarShape, SealedShape, SequenceShape {
    private volatile @Nullable Boolean suitsHashIndex;

    abstract void writeValue(Object value, JsonGenerator out, Purpose purpose) throws IOException;

    /** Reads from the current token, and leaves the parser on the value's last token. */
    abstract Object readValue(JsonParser in, Purpose purpose) throws IOException;

    /**
     * Returns what a restore would produce, sharing only immutable parts with the value.
     *
     * @param initial whether the value is part of the initial state
     */
    abstract Object copyValue(Object value, boolean initial);

    abstract int compareValues(Object a, Object b);

    /** Returns the value of a record component that is not stored, or null if it is required. */
    @Nullable Object empty() {
        return null;
    }

    /** Returns the empty value of a component that has the given value in the initial state. */
    @Nullable Object emptyLike(@Nullable Object initial) {
        return empty();
    }

    /** Returns {@link KeyEquality#suitsHashIndex}, which needs all shapes to be complete. */
    final boolean suitsHashIndex() {
        Boolean suits = suitsHashIndex;
        if (suits == null) {
            suits = KeyEquality.suitsHashIndex(this);
            suitsHashIndex = suits;
        }
        return suits;
    }

    /** Returns whether this is a collection whose declared type allows no change. */
    boolean isReadOnly() {
        return false;
    }

    /** Returns whether {@link #empty} can stand in for the value. */
    boolean isEmpty(Object value, Purpose purpose) {
        return false;
    }

    final void write(@Nullable Object value, JsonGenerator out, Purpose purpose)
            throws IOException {
        if (value != null) {
            writeValue(value, out, purpose);
        } else {
            checkNullAllowed(purpose);
            out.writeNull();
        }
    }

    /** Writes a value whose declared type may allow null, whatever the purpose. */
    final void write(@Nullable Object value, JsonGenerator out, Purpose purpose, boolean nullable)
            throws IOException {
        write(value, out, nullable && value == null ? Purpose.RESULT : purpose);
    }

    /** Returns the purpose for which to read the current value, if its type may allow null. */
    static Purpose allowingNull(boolean nullable, JsonParser in, Purpose purpose) {
        return nullable && in.currentToken() == JsonToken.VALUE_NULL ? Purpose.RESULT : purpose;
    }

    final @Nullable Object read(JsonParser in, Purpose purpose) throws IOException {
        return read(in, purpose, null);
    }

    /** Reads a value that has the given counterpart in the initial state. */
    final @Nullable Object read(JsonParser in, Purpose purpose, @Nullable Object initial)
            throws IOException {
        if (in.currentToken() != JsonToken.VALUE_NULL) {
            return in instanceof SnapshotParser snapshot
                    ? snapshot.read(this, initial)
                    : readValue(in, purpose);
        }
        checkNullAllowed(purpose);
        return null;
    }

    final @Nullable Object copy(@Nullable Object value, boolean initial) {
        return value == null ? null : copyValue(value, initial);
    }

    @Override
    public final int compare(@Nullable Object a, @Nullable Object b) {
        if (a == null || b == null) {
            return Boolean.compare(a != null, b != null);
        }
        return compareValues(a, b);
    }

    static void expect(JsonParser in, JsonToken token) {
        if (in.currentToken() != token) {
            // The JIT would inline a concatenation, and enlarge every frame of a deep recursion.
            throw new IllegalArgumentException(
                    String.format("expected %s but found %s", token, in.currentToken()));
        }
    }

    static void expectNext(JsonParser in, JsonToken token) throws IOException {
        in.nextToken();
        expect(in, token);
    }

    static IllegalArgumentException unknown(String kind, String name, Class<?> owner) {
        return new IllegalArgumentException(
                owner.getName()
                        + " has no "
                        + kind
                        + " \""
                        + (name.length() > 100 ? name.substring(0, 100) + "..." : name)
                        + "\". If a newer release wrote it, upgrade this process. If it was"
                        + " renamed or removed, declare it again under its stored name"
                        + (kind.equals("component") ? ", or as a @Retired constant" : ""));
    }

    private static void checkNullAllowed(Purpose purpose) {
        if (purpose == Purpose.REQUEST) {
            throw new IllegalArgumentException(
                    "null is not allowed. If a component may be absent, declare it as Optional");
        }
    }
}
