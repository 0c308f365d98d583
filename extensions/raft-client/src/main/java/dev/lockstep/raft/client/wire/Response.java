package dev.lockstep.raft.client.wire;

import dev.lockstep.raft.model.ClusterId;
import dev.lockstep.raft.model.EventBatch;
import dev.lockstep.raft.model.EventPage;
import dev.lockstep.raft.model.EventsCompacted;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.PublishedEvent;
import dev.lockstep.raft.model.RaftException;
import dev.lockstep.raft.model.SessionId;
import dev.lockstep.raft.model.Stamped;
import io.netty.buffer.ByteBuf;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** A message from a host. */
public sealed interface Response extends Body {
    /** Decodes a response, and throws an unchecked exception if it is malformed. */
    static Response read(ByteBuf in) {
        int type = in.readByte();
        return switch (type) {
            case Welcome.TYPE -> Welcome.read(in);
            case Done.TYPE -> new Done();
            case Result.TYPE -> new Result(new Stamped(in.readLong(), Fields.payload(in)));
            case Failure.TYPE -> new Failure(FailureFormat.read(in));
            case View.TYPE ->
                    new View(
                            in.readByte(),
                            in.readLong(),
                            Fields.list(in, () -> Address.parse(Fields.text(in))),
                            Fields.trailingUuid(in));
            case Session.TYPE -> new Session(Fields.session(in), in.readLong(), in.readInt());
            case Events.TYPE ->
                    new Events(
                            new EventPage(Fields.list(in, () -> Events.batch(in)), in.readLong()));
            default -> throw new IllegalArgumentException("unknown response type " + type);
        };
    }

    /** The host's first message. The release is that of its Lockstep, or empty if it names none. */
    record Welcome(
            int minVersion,
            int maxVersion,
            ClusterId cluster,
            NodeId node,
            int maxRequestBytes,
            String release)
            implements Response {
        static final int TYPE = 64;
        private static final int MAGIC = 0x4c4b4350; // "LKCP"

        private static Welcome read(ByteBuf in) {
            if (in.readInt() != MAGIC) {
                throw new IllegalArgumentException("this is not a Lockstep client port");
            }
            return new Welcome(
                    in.readInt(),
                    in.readInt(),
                    new ClusterId(Fields.text(in)),
                    NodeId.of(Fields.text(in)),
                    in.readInt(),
                    Fields.trailingText(in));
        }

        @Override
        public void writeTo(ByteBuf out) {
            out.writeByte(TYPE).writeInt(MAGIC).writeInt(minVersion).writeInt(maxVersion);
            Fields.write(out, cluster.value());
            Fields.write(out, node.value());
            Fields.write(out.writeInt(maxRequestBytes), release);
        }
    }

    /** Success without a value. With request ID 0, a heartbeat. */
    record Done() implements Response {
        static final int TYPE = 65;

        @Override
        public void writeTo(ByteBuf out) {
            out.writeByte(TYPE);
        }
    }

    /** The state machine's response. */
    record Result(Stamped value) implements Response {
        static final int TYPE = 66;

        @Override
        public void writeTo(ByteBuf out) {
            Fields.write(out.writeByte(TYPE).writeLong(value.index()), value.answer());
        }

        @Override
        public long dataBytes() {
            return value.answer().size();
        }
    }

    /** The failure of a request. With request ID 0, the refusal of the connection. */
    record Failure(RaftException cause) implements Response {
        static final int TYPE = 67;

        /** Returns whether the request had no effect and may succeed later or on another host. */
        public boolean isRetryable() {
            return cause instanceof NotDone notDone
                    && !(cause instanceof EventsCompacted)
                    && switch (notDone.reason()) {
                        case NO_LEADER,
                                BEHIND,
                                OVERLOADED,
                                DISK_FULL,
                                CLOSED,
                                HALTED,
                                OVERWRITTEN,
                                WITNESS ->
                                true;
                        default -> false;
                    };
        }

        @Override
        public void writeTo(ByteBuf out) {
            FailureFormat.write(out.writeByte(TYPE), cause);
        }
    }

    /** A replica's state, its members' client addresses, and its history if it has one. */
    record View(int state, long term, List<Address> members, @Nullable UUID history)
            implements Response {
        public static final int UNUSABLE = 0;
        public static final int LEADERLESS = 1;
        public static final int FOLLOWER = 2;
        public static final int LEADER = 3;

        /** A client remembers this many of the hosts that views with request ID 0 name. */
        public static final int MAX_REFERRALS = 16;

        static final int TYPE = 68;

        public boolean hasLeader() {
            return state >= FOLLOWER;
        }

        /** Returns whether a client should prefer this replica to another. */
        public boolean isBetterThan(View other) {
            return hasLeader() && other.hasLeader() && term != other.term
                    ? term > other.term
                    : state > other.state;
        }

        @Override
        public void writeTo(ByteBuf out) {
            out.writeByte(TYPE).writeByte(state).writeLong(term).writeInt(members.size());
            members.forEach(member -> Fields.write(out, member.toString()));
            Fields.writeTrailing(out, history);
        }
    }

    /** A new session and its limits. */
    record Session(SessionId id, long timeoutMillis, int maxAnswers) implements Response {
        static final int TYPE = 69;

        @Override
        public void writeTo(ByteBuf out) {
            Fields.write(out.writeByte(TYPE), id);
            out.writeLong(timeoutMillis).writeInt(maxAnswers);
        }
    }

    /** A page of published events. */
    record Events(EventPage page) implements Response {
        static final int TYPE = 70;
        private static final int EVENT_OVERHEAD_BYTES = 20;

        private static EventBatch batch(ByteBuf in) {
            return new EventBatch(
                    in.readLong(),
                    Fields.list(in, () -> new PublishedEvent(Fields.text(in), Fields.payload(in))));
        }

        @Override
        public void writeTo(ByteBuf out) {
            out.writeByte(TYPE).writeInt(page.batches().size());
            for (EventBatch batch : page.batches()) {
                out.writeLong(batch.index()).writeInt(batch.events().size());
                for (PublishedEvent event : batch.events()) {
                    Fields.write(out, event.topic());
                    Fields.write(out, event.data());
                }
            }
            out.writeLong(page.throughIndex());
        }

        @Override
        public long dataBytes() {
            long bytes = 0;
            for (EventBatch batch : page.batches()) {
                for (PublishedEvent event : batch.events()) {
                    bytes +=
                            (long) EVENT_OVERHEAD_BYTES
                                    + event.topic().length()
                                    + event.data().size();
                }
            }
            return bytes;
        }
    }
}
