package dev.lockstep.raft.storage.format;

import dev.lockstep.raft.model.Founding;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.MembershipFormat;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.ReplicaId;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Encodes model values in record bodies and in the identity and peers files. */
public final class ValueCodec {
    private ValueCodec() {}

    public static void putUuid(ByteBuffer to, UUID uuid) {
        to.putLong(uuid.getMostSignificantBits()).putLong(uuid.getLeastSignificantBits());
    }

    public static UUID uuid(ByteBuffer from) {
        return new UUID(from.getLong(), from.getLong());
    }

    /** Writes a u8 length and the name. Names are always ASCII. */
    public static void putName(ByteBuffer to, String name) {
        byte[] ascii = name.getBytes(StandardCharsets.US_ASCII);
        to.put((byte) ascii.length).put(ascii);
    }

    public static String name(ByteBuffer from) {
        byte[] ascii = new byte[from.get() & 0xff];
        from.get(ascii);
        return new String(ascii, StandardCharsets.US_ASCII);
    }

    public static void putPosition(ByteBuffer to, LogPosition position) {
        to.putLong(position.term()).putLong(position.index());
    }

    public static LogPosition position(ByteBuffer from) {
        return new LogPosition(from.getLong(), from.getLong());
    }

    /** Writes u8 0 for no vote, or u8 1 and the replica voted for. */
    public static void putVote(ByteBuffer to, @Nullable ReplicaId vote) {
        to.put((byte) (vote == null ? 0 : 1));
        if (vote != null) {
            putReplica(to, vote);
        }
    }

    public static @Nullable ReplicaId vote(ByteBuffer from) {
        return flag(from) ? replica(from) : null;
    }

    public static int foundingBytes(Founding founding) {
        return 16 + 1 + MembershipFormat.encode(founding.initial()).size();
    }

    public static void putFounding(ByteBuffer to, Founding founding) {
        putUuid(to, founding.uuid());
        to.put((byte) (founding.complete() ? 1 : 0));
        MembershipFormat.encode(founding.initial()).writeTo(to);
    }

    public static Founding founding(ByteBuffer from) {
        UUID uuid = uuid(from);
        boolean complete = flag(from);
        byte[] initial = new byte[from.remaining()];
        from.get(initial);
        return new Founding(uuid, MembershipFormat.decode(Payload.wrap(initial)), complete);
    }

    private static boolean flag(ByteBuffer from) {
        byte value = from.get();
        if (value != 0 && value != 1) {
            throw new IllegalArgumentException("a flag must be 0 or 1: " + value);
        }
        return value == 1;
    }

    private static void putReplica(ByteBuffer to, ReplicaId replica) {
        putName(to, replica.node().value());
        putUuid(to, replica.incarnation());
    }

    private static ReplicaId replica(ByteBuffer from) {
        return ReplicaId.of(NodeId.of(name(from)), from.getLong(), from.getLong());
    }
}
