package dev.lockstep.raft.rocksdb.key;

import dev.lockstep.raft.model.Payload;
import java.io.ByteArrayOutputStream;

/** Reverses {@link KeyWriter}, and throws {@link IllegalArgumentException} for other input. */
public final class KeyReader {
    private final Payload bytes;
    private int position;

    public KeyReader(Payload bytes) {
        this.bytes = bytes;
    }

    int next() {
        require(position < bytes.size(), "more bytes");
        return bytes.byteAt(position++) & 0xff;
    }

    KeyReader tag(int tag, String expected) {
        require(next() == tag, expected);
        return this;
    }

    long fixed(int length) {
        long value = 0;
        for (int i = 0; i < length; i++) {
            value = (value << 8) | next();
        }
        return value;
    }

    long integer(long min, long max) {
        int signedLength = next() - KeyWriter.ZERO;
        int length = Math.abs(signedLength);
        require(length <= Long.BYTES, "an integer");
        long value = fixed(length);
        if (signedLength < 0) {
            value = (length == Long.BYTES ? value : value | (-1L << (8 * length))) + 1;
        }
        require(Long.signum(value) * KeyWriter.lengthOf(value) == signedLength, "an integer");
        require(min <= value && value <= max, "an integer in the range of its type");
        return value;
    }

    byte[] bytes() {
        ByteArrayOutputStream value = new ByteArrayOutputStream();
        for (int first = next(); first != KeyWriter.END; first = next()) {
            value.write(unescape(first));
        }
        return value.toByteArray();
    }

    String text() {
        StringBuilder text = new StringBuilder();
        int previous = 0;
        for (int first = next(); first != KeyWriter.END; first = next()) {
            int point = first < 0x80 ? unescape(first) : codePoint(first);
            boolean isSplitPair = (previous >> 10) == 0x36 && (point >> 10) == 0x37;
            require(!isSplitPair, "UTF-8");
            text.appendCodePoint(point);
            previous = point;
        }
        return text.toString();
    }

    private int codePoint(int first) {
        require(first >= 0xc0 && first < 0xf8, "UTF-8");
        int following = first < 0xe0 ? 1 : first < 0xf0 ? 2 : 3;
        int point = first & (0x3f >> following);
        for (int i = 0; i < following; i++) {
            int next = next();
            require((next & 0xc0) == 0x80, "UTF-8");
            point = (point << 6) | (next & 0x3f);
        }
        require(KeyWriter.continuationsOf(point) == following, "UTF-8");
        return point;
    }

    private int unescape(int first) {
        if (first != KeyWriter.ESCAPE) {
            return first;
        }
        int value = next() - 1;
        require(value == KeyWriter.END || value == KeyWriter.ESCAPE, "an escaped byte");
        return value;
    }

    public void end() {
        require(position == bytes.size(), "the end of the key");
    }

    void require(boolean condition, String expected) {
        if (!condition) {
            throw new IllegalArgumentException("expected " + expected + " near byte " + position);
        }
    }
}
