package dev.lockstep.raft.rocksdb;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.Codec;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;

/**
 * Encodes text as UTF-8, and an unpaired surrogate like any other code point. The JDK would replace
 * it, so that keys collide, and an exception would let a client's text halt every replica.
 */
final class TextCodec implements Codec<String> {
    private static final int SURROGATE_LEAD = 0xed;
    private static final char REPLACEMENT = 0xfffd;

    @Override
    public Payload encode(String text) {
        ByteArrayOutputStream bytes = null;
        int start = 0;
        for (int i = 0; i < text.length(); i += Character.charCount(text.codePointAt(i))) {
            char half = text.charAt(i);
            if (Character.isSurrogate(half) && text.codePointAt(i) == half) {
                bytes = bytes == null ? new ByteArrayOutputStream() : bytes;
                bytes.writeBytes(text.substring(start, i).getBytes(StandardCharsets.UTF_8));
                bytes.write(SURROGATE_LEAD);
                bytes.write(0x80 | ((half >> 6) & 0x3f));
                bytes.write(0x80 | (half & 0x3f));
                start = i + 1;
            }
        }
        if (bytes == null) {
            return Payload.of(text);
        }
        bytes.writeBytes(text.substring(start).getBytes(StandardCharsets.UTF_8));
        return Payload.wrap(bytes.toByteArray());
    }

    @Override
    public String decode(Payload payload) {
        String plain = payload.asString();
        if (plain.indexOf(REPLACEMENT) < 0) {
            return plain;
        }
        byte[] bytes = payload.toByteArray();
        StringBuilder text = new StringBuilder();
        int start = 0;
        for (int i = 0; i + 2 < bytes.length; i++) {
            if ((bytes[i] & 0xff) == SURROGATE_LEAD
                    && (bytes[i + 1] & 0xe0) == 0xa0
                    && (bytes[i + 2] & 0xc0) == 0x80) {
                text.append(new String(bytes, start, i - start, StandardCharsets.UTF_8));
                text.append((char) (0xd000 | ((bytes[i + 1] & 0x3f) << 6) | (bytes[i + 2] & 0x3f)));
                start = i + 3;
            }
        }
        return text + new String(bytes, start, bytes.length - start, StandardCharsets.UTF_8);
    }
}
