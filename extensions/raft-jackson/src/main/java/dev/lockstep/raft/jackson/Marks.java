package dev.lockstep.raft.jackson;

import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayDeque;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/**
 * Finds the marks in a snapshot while a parser reads it. A mark says which arrays, and which
 * records that hold arrays, are one object. That matters even if nothing modifies them, because a
 * record compares an array by identity.
 *
 * <p>Marks consist of JSON whitespace, so every release and every other reader can ignore them:
 *
 * <pre>CR TAB CR id CR length CR</pre>
 *
 * <p>The numbers are binary, with a space for 0 and a tab for 1. Values with the same id are one
 * object, unless it is 0. The length is that of an array, so that a restore allocates it once. A
 * mark follows the token before an array, or precedes the closing brace of a record. A JSON string
 * cannot contain these bytes unescaped.
 */
final class Marks extends InputStream {
    private static final String START = "\r\t\r";
    private static final int IN_ID = START.length();
    private static final int IN_LENGTH = IN_ID + 1;

    /** A mark, with the offset of the byte after it. */
    record Mark(int id, int length, long end) {}

    private final InputStream source;
    private final Queue<Mark> found = new ArrayDeque<>();
    private long offset;

    /** The matched bytes of {@link #START}, or the number that is being read. */
    private int phase;

    private int id;
    private int number;

    Marks(InputStream source) {
        this.source = source;
    }

    static String format(int id, int length) {
        return START + binary(id) + '\r' + binary(length) + '\r';
    }

    private static String binary(int number) {
        return Integer.toBinaryString(number).replace('0', ' ').replace('1', '\t');
    }

    boolean isEmpty() {
        return found.isEmpty();
    }

    /** Removes the marks before an offset, and returns the last of them. */
    @Nullable Mark takeBefore(long position) {
        Mark last = null;
        while (!found.isEmpty() && found.element().end() <= position) {
            last = found.remove();
        }
        return last;
    }

    @Override
    public int read() throws IOException {
        byte[] one = new byte[1];
        return read(one, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(one[0]);
    }

    @Override
    public int read(byte[] target, int from, int length) throws IOException {
        int count = source.read(target, from, length);
        for (int i = 0; i < count; i++) {
            byte next = target[from + i];
            if (phase > 0 || next == '\r') {
                scan(next, offset + i + 1);
            }
        }
        offset += Math.max(count, 0);
        return count;
    }

    private void scan(byte next, long end) {
        if (phase < IN_ID) {
            phase = next == START.charAt(phase) ? phase + 1 : 0;
            number = 0;
        } else if (next == ' ' || next == '\t') {
            number = (number << 1 | (next == '\t' ? 1 : 0)) & Integer.MAX_VALUE;
        } else if (next != '\r') {
            phase = 0;
        } else if (phase == IN_ID) {
            id = number;
            number = 0;
            phase = IN_LENGTH;
        } else {
            found.add(new Mark(id, number, end));
            phase = 0;
        }
    }
}
