package dev.lockstep.raft.client.wire;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.SessionId;
import io.netty.buffer.ByteBuf;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Reads and writes the protocol's field types. */
final class Fields {
    private Fields() {}

    static void write(ByteBuf out, Payload value) {
        out.writeInt(value.size()).writeBytes(value.asByteBuffer());
    }

    static void write(ByteBuf out, String value) {
        byte[] bytes = value.getBytes(StandardCharsets.UTF_8);
        out.writeInt(bytes.length).writeBytes(bytes);
    }

    static void write(ByteBuf out, SessionId id) {
        out.writeLong(id.index()).writeLong(id.nonce());
    }

    /** Writes a message's optional last field. */
    static void writeTrailing(ByteBuf out, @Nullable UUID id) {
        if (id != null) {
            out.writeLong(id.getMostSignificantBits()).writeLong(id.getLeastSignificantBits());
        }
    }

    static @Nullable UUID trailingUuid(ByteBuf in) {
        return in.isReadable() ? new UUID(in.readLong(), in.readLong()) : null;
    }

    static String trailingText(ByteBuf in) {
        return in.isReadable() ? text(in) : "";
    }

    static Payload payload(ByteBuf in) {
        byte[] bytes = new byte[length(in)];
        in.readBytes(bytes);
        return Payload.wrap(bytes);
    }

    static String text(ByteBuf in) {
        return in.readCharSequence(length(in), StandardCharsets.UTF_8).toString();
    }

    static SessionId session(ByteBuf in) {
        return new SessionId(in.readLong(), in.readLong());
    }

    static <T> List<T> list(ByteBuf in, Supplier<T> item) {
        List<T> items = new ArrayList<>();
        for (int left = length(in); left > 0; left--) {
            items.add(item.get());
        }
        return items;
    }

    private static int length(ByteBuf in) {
        int length = in.readInt();
        if (length < 0 || length > in.readableBytes()) {
            throw new IllegalArgumentException(
                    "a field length of " + length + " exceeds its frame");
        }
        return length;
    }
}
