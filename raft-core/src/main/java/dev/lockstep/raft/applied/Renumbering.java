package dev.lockstep.raft.applied;

import dev.lockstep.raft.model.Entry;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.SessionCommand;
import dev.lockstep.raft.model.SessionId;

/**
 * Shifts the entries after a snapshot to higher terms and indexes, so that a group restored from a
 * backup never reuses a position.
 *
 * <p>A session ID contains the index of the entry that opened it. If that entry moves, all
 * references to the session must move too, or its commands would be replayed as expired.
 *
 * @param behind the snapshot's original position, or zero if there is no snapshot
 * @param byTerm the amount added to every term
 * @param byIndex the amount added to every index
 */
public record Renumbering(LogPosition behind, long byTerm, long byIndex) {
    public Renumbering {
        if (byTerm < 0 || byIndex < 0) {
            throw new IllegalArgumentException(
                    "term and index offsets must not be negative: " + byTerm + ", " + byIndex);
        }
    }

    public LogPosition move(LogPosition position) {
        return new LogPosition(
                Math.addExact(position.term(), byTerm), Math.addExact(position.index(), byIndex));
    }

    /**
     * Shifts an entry and the session ID in its payload.
     *
     * @throws ArithmeticException if the term or index overflows
     */
    public Entry move(Entry entry) {
        LogPosition to = move(entry.position());
        Payload payload =
                switch (entry.kind()) {
                    case SESSION_COMMAND -> command(entry.payload());
                    case SESSION -> change(entry.payload());
                    default -> entry.payload();
                };
        return new Entry(to.term(), to.index(), entry.kind(), entry.timestampMillis(), payload);
    }

    private Payload command(Payload payload) {
        SessionCommand command = SessionCommandFormat.decode(payload);
        return command == null
                ? payload
                : SessionCommandFormat.encode(
                        new SessionCommand(
                                move(command.session()),
                                command.sequence(),
                                command.lowestUnanswered(),
                                command.command()));
    }

    private Payload change(Payload payload) {
        SessionChange change = SessionChange.decode(payload);
        if (change instanceof SessionChange.KeepAlive keepAlive) {
            return new SessionChange.KeepAlive(
                            move(keepAlive.session()), keepAlive.lowestUnanswered())
                    .encode();
        } else if (change instanceof SessionChange.Close close) {
            return new SessionChange.Close(move(close.session())).encode();
        }
        return payload;
    }

    private SessionId move(SessionId session) {
        return session.index() <= behind.index()
                ? session
                : new SessionId(Math.addExact(session.index(), byIndex), session.nonce());
    }
}
