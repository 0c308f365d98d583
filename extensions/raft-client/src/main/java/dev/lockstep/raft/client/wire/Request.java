package dev.lockstep.raft.client.wire;

import dev.lockstep.raft.message.ForwardProposal;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.SessionCommand;
import dev.lockstep.raft.model.SessionId;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.spi.ReadLevel;
import io.netty.buffer.ByteBuf;
import java.time.Duration;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** A message from a client. There is deliberately none for peers or for membership. */
public sealed interface Request extends Body {
    /** A request that names a group and gets exactly one response. */
    sealed interface ToGroup extends Request {
        String group();

        /** Returns whether this is an {@linkplain Propose#urgent urgent} command. */
        default boolean isUrgent() {
            return false;
        }
    }

    /**
     * A command. The leader keeps a client's commands in order by the last three fields, which
     * {@code SessionRelay.propose} describes.
     */
    sealed interface Proposal extends ToGroup {
        /** Rises whenever the client starts again from its oldest unanswered command. */
        long epoch();

        long stream();

        long position();

        long after();

        /** Returns the request for one attempt. */
        Proposal at(long epoch, long stream, long position, long after);
    }

    private static long trailingLong(ByteBuf in) {
        return in.readableBytes() >= Long.BYTES ? in.readLong() : 0;
    }

    /** Decodes a request, and throws an unchecked exception if it is malformed. */
    static Request read(ByteBuf in) {
        int type = in.readByte();
        return switch (type) {
            case Hello.TYPE -> new Hello(in.readInt(), Fields.text(in), Fields.trailingText(in));
            case Ping.TYPE -> new Ping();
            case Cancel.TYPE -> new Cancel();
            case Describe.TYPE -> new Describe(Fields.text(in), Fields.trailingUuid(in));
            case Propose.TYPE ->
                    new Propose(
                            Fields.text(in),
                            in.readLong(),
                            Fields.payload(in),
                            trailingLong(in),
                            trailingLong(in),
                            trailingLong(in));
            case Read.TYPE ->
                    new Read(
                            Fields.text(in),
                            Read.level(in.readByte(), in.readLong()),
                            Fields.payload(in));
            case OpenSession.TYPE -> new OpenSession(Fields.text(in), in.readLong());
            case ProposeOnce.TYPE ->
                    new ProposeOnce(
                            Fields.text(in),
                            new SessionCommand(
                                    Fields.session(in),
                                    in.readLong(),
                                    in.readLong(),
                                    Fields.payload(in)),
                            trailingLong(in),
                            trailingLong(in),
                            trailingLong(in),
                            trailingLong(in));
            case KeepAlive.TYPE ->
                    new KeepAlive(Fields.text(in), Fields.session(in), in.readLong());
            case CloseSession.TYPE -> new CloseSession(Fields.text(in), Fields.session(in));
            case NextEvents.TYPE ->
                    new NextEvents(
                            Fields.text(in), Fields.text(in), in.readLong(), in.readBoolean());
            default -> throw new IllegalArgumentException("unknown request type " + type);
        };
    }

    /**
     * The client's first message.
     *
     * @param token empty for none
     * @param release the client's release of Lockstep; empty if it names none
     */
    record Hello(int version, String token, String release) implements Request {
        static final int TYPE = 1;

        /** Creates the message of this release. */
        public Hello(int version, String token) {
            this(version, token, RaftHost.libraryVersion());
        }

        @Override
        public void writeTo(ByteBuf out) {
            Fields.write(out.writeByte(TYPE).writeInt(version), token);
            Fields.write(out, release);
        }

        @Override
        public String toString() {
            return "Hello[version=" + version + "]";
        }
    }

    /** Shows that the client is alive, and prompts a heartbeat. */
    record Ping() implements Request {
        static final int TYPE = 2;

        @Override
        public void writeTo(ByteBuf out) {
            out.writeByte(TYPE);
        }
    }

    /** Ends the {@link NextEvents} request that has the same ID. */
    record Cancel() implements Request {
        static final int TYPE = 3;

        @Override
        public void writeTo(ByteBuf out) {
            out.writeByte(TYPE);
        }
    }

    /**
     * Asks for the replica's state and the members' addresses.
     *
     * @param expected if not null, the only history in which the host may run this connection's
     *     later requests to the group
     */
    record Describe(String group, @Nullable UUID expected) implements ToGroup {
        static final int TYPE = 4;

        public Describe(String group) {
            this(group, null);
        }

        @Override
        public void writeTo(ByteBuf out) {
            Fields.write(out.writeByte(TYPE), group);
            Fields.writeTrailing(out, expected);
        }
    }

    /** A plain proposal. Once a host refuses one as retryable, it refuses the rest of the epoch. */
    record Propose(
            String group, long epoch, Payload command, long stream, long position, long after)
            implements Proposal {
        static final int TYPE = 5;

        public Propose {
            command = command.compact(); // a waiting call is charged only for its size
        }

        public Propose(String group, long epoch, Payload command) {
            this(group, epoch, command, 0, 0, 0);
        }

        /** Returns a command that has no order and passes the queues. */
        public static Propose urgent(String group, Payload command) {
            return new Propose(group, 0, command, ForwardProposal.URGENT_STREAM, 0, 0);
        }

        @Override
        public boolean isUrgent() {
            return stream == ForwardProposal.URGENT_STREAM;
        }

        @Override
        public Proposal at(long epoch, long stream, long position, long after) {
            return new Propose(group, epoch, command, stream, position, after);
        }

        @Override
        public void writeTo(ByteBuf out) {
            Fields.write(out.writeByte(TYPE), group);
            Fields.write(out.writeLong(epoch), command);
            if (stream != 0) {
                out.writeLong(stream).writeLong(position).writeLong(after);
            }
        }

        @Override
        public long dataBytes() {
            return command.size();
        }
    }

    /** A query. */
    record Read(String group, ReadLevel level, Payload query) implements ToGroup {
        static final int TYPE = 6;

        public Read {
            query = query.compact();
        }

        private static ReadLevel level(int code, long argument) {
            return switch (code) {
                case 0 -> ReadLevel.LINEARIZABLE;
                case 1 -> ReadLevel.LEASE;
                case 2 -> ReadLevel.LOCAL;
                case 3 -> ReadLevel.sequential(argument);
                case 4 -> ReadLevel.boundedStaleness(Duration.ofNanos(argument));
                default -> throw new IllegalArgumentException("unknown read level " + code);
            };
        }

        @Override
        public void writeTo(ByteBuf out) {
            Fields.write(out.writeByte(TYPE), group);
            switch (level) {
                case ReadLevel.Linearizable _ -> out.writeByte(0).writeLong(0);
                case ReadLevel.Lease _ -> out.writeByte(1).writeLong(0);
                case ReadLevel.Local _ -> out.writeByte(2).writeLong(0);
                case ReadLevel.Sequential(long index) -> out.writeByte(3).writeLong(index);
                case ReadLevel.BoundedStaleness(var bound) ->
                        out.writeByte(4).writeLong(bound.toNanos());
            }
            Fields.write(out, query);
        }

        @Override
        public long dataBytes() {
            return query.size();
        }
    }

    /** Opens a session. Retries carry the same nonce. */
    record OpenSession(String group, long nonce) implements ToGroup {
        static final int TYPE = 7;

        @Override
        public void writeTo(ByteBuf out) {
            Fields.write(out.writeByte(TYPE), group);
            out.writeLong(nonce);
        }
    }

    /** A session command. */
    record ProposeOnce(
            String group,
            SessionCommand command,
            long epoch,
            long stream,
            long position,
            long after)
            implements Proposal {
        static final int TYPE = 8;

        public ProposeOnce {
            command =
                    new SessionCommand(
                            command.session(),
                            command.sequence(),
                            command.lowestUnanswered(),
                            command.command().compact());
        }

        public ProposeOnce(String group, SessionCommand command) {
            this(group, command, 0, 0, 0, 0);
        }

        @Override
        public Proposal at(long epoch, long stream, long position, long after) {
            return new ProposeOnce(group, command, epoch, stream, position, after);
        }

        @Override
        public void writeTo(ByteBuf out) {
            Fields.write(out.writeByte(TYPE), group);
            Fields.write(out, command.session());
            out.writeLong(command.sequence()).writeLong(command.lowestUnanswered());
            Fields.write(out, command.command());
            if (stream != 0) {
                out.writeLong(epoch).writeLong(stream).writeLong(position).writeLong(after);
            }
        }

        @Override
        public long dataBytes() {
            return command.command().size();
        }
    }

    /** Restarts a session's timeout. */
    record KeepAlive(String group, SessionId session, long lowestUnanswered) implements ToGroup {
        static final int TYPE = 9;

        @Override
        public void writeTo(ByteBuf out) {
            Fields.write(out.writeByte(TYPE), group);
            Fields.write(out, session);
            out.writeLong(lowestUnanswered);
        }
    }

    /** Ends a session. */
    record CloseSession(String group, SessionId session) implements ToGroup {
        static final int TYPE = 10;

        @Override
        public void writeTo(ByteBuf out) {
            Fields.write(out.writeByte(TYPE), group);
            Fields.write(out, session);
        }
    }

    /** Waits for published events. With {@code needsLeader}, a leaderless replica refuses it. */
    record NextEvents(String group, String prefix, long afterIndex, boolean needsLeader)
            implements ToGroup {
        static final int TYPE = 11;

        @Override
        public void writeTo(ByteBuf out) {
            Fields.write(out.writeByte(TYPE), group);
            Fields.write(out, prefix);
            out.writeLong(afterIndex).writeBoolean(needsLeader);
        }

        @Override
        public long dataBytes() {
            return prefix.length();
        }
    }
}
