package dev.lockstep.raft.applied;

import dev.lockstep.raft.applied.SessionResponse.Outcome;
import dev.lockstep.raft.model.Entry;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.SessionId;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.function.UnaryOperator;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * A group's client sessions, which deduplicate retried commands (§6.3). Only log entries change the
 * table, so all replicas agree on which commands have run and when a session expires.
 *
 * <p>A command runs unless its sequence number is below the watermark or already has a response, or
 * its session is full or has ended. A response is retained until the client raises the watermark
 * past it. It is never evicted, because a retry would then run again; a replica that has no memory
 * for it keeps a {@link DiscardedResult}.
 */
final class SessionTable {
    private static final int HEADER_BYTES = SessionTime.BYTES + 4;

    /**
     * The size at which the table stops growing, because it is serialized into one array of less
     * than 2 GiB. The limit must be the same on all replicas, or they would diverge.
     */
    private static final long MAX_BYTES = 1 << 30;

    private final long maxBytes;

    private final RetainedResults results;

    /** The limit on {@link #heapBytes}, or 0 for none. */
    private long quotaBytes;

    private final OpenSessions sessions = new OpenSessions();
    private final SessionTime time = new SessionTime();

    SessionTable() {
        this(ResultMemory.UNLIMITED);
    }

    SessionTable(ResultMemory memory) {
        this(MAX_BYTES, memory);
    }

    SessionTable(long maxBytes) {
        this(maxBytes, ResultMemory.UNLIMITED);
    }

    private SessionTable(long maxBytes, ResultMemory memory) {
        this.results = new RetainedResults(memory);
        this.maxBytes = maxBytes;
    }

    /** Advances session time. Called first for every entry, of any kind. */
    void pass(long entryMillis) {
        time.pass(entryMillis);
    }

    int size() {
        return sessions.size();
    }

    boolean contains(SessionId id) {
        return find(id) != null;
    }

    /** Returns whether an entry is needed to expire a session or to keep session time advancing. */
    boolean needsEntry(long entryMillis, long idleMillis) {
        Session oldest = sessions.oldest();
        return oldest != null
                && (time.needsEntry(entryMillis)
                        || time.after(entryMillis) - oldest.usedMillis >= idleMillis);
    }

    /**
     * Runs a session command unless it is a duplicate or is no longer allowed to run.
     *
     * @param machine runs the command; if it throws, no response is recorded
     * @return the encoded response
     */
    Payload apply(Entry entry, UnaryOperator<Payload> machine) {
        // Reads the header in place: every replica does this for every command.
        Payload payload = entry.payload();
        if (payload.size() < SessionCommandFormat.HEADER_BYTES) {
            return emptyResponse(Outcome.MALFORMED);
        }
        long index = SessionCommandFormat.sessionIndex(payload);
        long sequence = SessionCommandFormat.sequence(payload);
        long lowestUnanswered = SessionCommandFormat.lowestUnanswered(payload);
        if (!SessionCommandFormat.isValid(index, sequence, lowestUnanswered)) {
            return emptyResponse(Outcome.MALFORMED);
        }
        Session session = sessions.find(index, SessionCommandFormat.nonce(payload));
        if (session == null) {
            return emptyResponse(Outcome.EXPIRED);
        }
        use(session, lowestUnanswered);
        if (sequence < session.watermark) {
            return emptyResponse(Outcome.FORGOTTEN);
        }
        Payload earlier = session.responseTo(sequence);
        if (earlier != null) {
            return earlier;
        }
        if (session.isFull() || !hasSpaceForResultOf(session)) {
            return emptyResponse(Outcome.FULL);
        }
        Payload result = machine.apply(SessionCommandFormat.command(payload));
        Payload response = SessionResponse.encode(Outcome.DONE, result);
        // An oversized response is returned once, and retries get FORGOTTEN.
        boolean isKept = response.size() <= maxBytes / 2;
        Payload kept = isKept ? response : emptyResponse(Outcome.FORGOTTEN);
        session.responses.put(sequence, results.add(kept));
        return response;
    }

    /** Returns the encoded response that a command would get without running, or null. */
    @Nullable Payload responseTo(SessionId id, long sequence) {
        Session session = find(id);
        if (session == null) {
            return emptyResponse(Outcome.EXPIRED);
        }
        return sequence < session.watermark
                ? emptyResponse(Outcome.FORGOTTEN)
                : session.responseTo(sequence);
    }

    /**
     * The size of a result is unknown until its command has run. While small results alone fill the
     * quota, each session may still run one command at a time, which may be a delete.
     */
    private boolean hasSpaceForResultOf(Session session) {
        long countedBytes = session.responses.isEmpty() ? results.largeHeapBytes() : heapBytes();
        return isBelowLimits(countedBytes);
    }

    private boolean isBelowLimits(long heapBytes) {
        return replicatedSizeBytes() < maxBytes && (quotaBytes == 0 || heapBytes < quotaBytes);
    }

    /** Returns the estimated heap of the table. It is the same on all replicas. */
    long heapBytes() {
        return sessionHeapBytes() + results.heapBytes();
    }

    private long sessionHeapBytes() {
        return (long) sessions.size() * Session.HEAP_BYTES;
    }

    long quotaBytes() {
        return quotaBytes;
    }

    /** Sets the quota. An empty table has none. */
    void quotaBytes(long bytes) {
        quotaBytes = sessions.size() == 0 ? 0 : bytes;
    }

    /** Applies a {@link SessionChange} and returns the encoded response. */
    Payload change(Entry entry) {
        return switch (SessionChange.decode(entry.payload())) {
            case SessionChange.Open open -> open(entry, open);
            case SessionChange.KeepAlive keepAlive -> {
                Session session = find(keepAlive.session());
                if (session == null) {
                    yield emptyResponse(Outcome.EXPIRED);
                }
                use(session, keepAlive.lowestUnanswered());
                yield emptyResponse(Outcome.DONE);
            }
            case SessionChange.Close close -> {
                Session session = find(close.session());
                if (session != null) {
                    remove(session);
                }
                yield emptyResponse(Outcome.DONE);
            }
            case SessionChange.Expire expire -> {
                time.timeout(expire.idleMillis());
                expire(time.nowMillis(), expire.idleMillis());
                yield emptyResponse(Outcome.DONE);
            }
            case null -> emptyResponse(Outcome.MALFORMED);
        };
    }

    /** Applies a quota, which holds until the last session ends, and returns the response. */
    Payload limit(Entry entry) {
        long bytes = entry.payload().size() == Long.BYTES ? entry.payload().asLong() : 0;
        if (bytes < 1) {
            return emptyResponse(Outcome.MALFORMED);
        }
        quotaBytes(bytes);
        return emptyResponse(Outcome.DONE);
    }

    private Payload open(Entry entry, SessionChange.Open open) {
        time.timeout(open.idleMillis());
        Session session = sessions.latestWith(open.nonce());
        if (session == null || !session.isUnused()) {
            if (sessions.size() >= open.maxSessions() || !isBelowLimits(sessionHeapBytes())) {
                return emptyResponse(Outcome.TOO_MANY_SESSIONS);
            }
            SessionId id = new SessionId(entry.index(), open.nonce());
            session = new Session(id, open.maxAnswers(), time.nowMillis(), 1);
            sessions.add(session);
        }
        use(session, 1);
        return new SessionResponse(Outcome.DONE, Payload.of(session.id.index())).encode();
    }

    /**
     * Session time is monotonic, so the scan can stop at the first session that has not expired.
     */
    private void expire(long nowMillis, long idleMillis) {
        Session oldest = sessions.oldest();
        while (oldest != null && nowMillis - oldest.usedMillis >= idleMillis) {
            remove(oldest);
            oldest = sessions.oldest();
        }
    }

    private @Nullable Session find(SessionId id) {
        return sessions.find(id.index(), id.nonce());
    }

    private void use(Session session, long lowestUnanswered) {
        session.raiseWatermark(lowestUnanswered, results);
        session.usedMillis = time.nowMillis();
        sessions.used(session);
    }

    private void remove(Session session) {
        session.responses.removeFirst(session.responses.size(), results);
        sessions.remove(session);
        quotaBytes(quotaBytes);
    }

    private static Payload emptyResponse(Outcome outcome) {
        return new SessionResponse(outcome, Payload.EMPTY).encode();
    }

    // ---- hashing and serialization ----

    long hash() {
        CRC32C checksum = new CRC32C();
        long hash = time.hash(sessions.size());
        for (Session session = sessions.oldest(); session != null; session = session.newer) {
            hash = session.hash(hash, checksum);
        }
        return quotaBytes == 0 ? hash : Mix.of(hash, quotaBytes);
    }

    /** Returns the number of bytes that {@link #writeTo} writes. */
    long sizeBytes() {
        return replicatedSizeBytes() - results.discardedBytes();
    }

    private long replicatedSizeBytes() {
        return HEADER_BYTES
                + (long) sessions.size() * Session.HEADER_BYTES
                + results.serializedBytes();
    }

    /** Serializes deterministically: sessions in order of use, responses by sequence number. */
    void writeTo(ByteBuffer bytes) {
        time.writeTo(bytes);
        bytes.putInt(sessions.size());
        for (Session session = sessions.oldest(); session != null; session = session.newer) {
            bytes.putLong(session.id.index()).putLong(session.id.nonce());
            bytes.putInt(session.maxAnswers).putLong(session.usedMillis);
            bytes.putLong(session.watermark).putInt(session.responses.size());
            for (int i = 0; i < session.responses.size(); i++) {
                Payload response = session.responses.responseAt(i);
                bytes.putLong(session.responses.sequenceAt(i)).putInt(response.size());
                response.writeTo(bytes);
            }
        }
    }

    /** Replaces the table's contents with the output of {@link #writeTo}. */
    void readFrom(ByteBuffer bytes) {
        for (Session old = sessions.oldest(); old != null; old = sessions.oldest()) {
            remove(old);
        }
        quotaBytes = 0;
        time.readFrom(bytes);
        for (int left = bytes.getInt(); left > 0; left--) {
            SessionId id = new SessionId(bytes.getLong(), bytes.getLong());
            Session session = new Session(id, bytes.getInt(), bytes.getLong(), bytes.getLong());
            for (int responses = bytes.getInt(); responses > 0; responses--) {
                long sequence = bytes.getLong();
                int size = bytes.getInt();
                if (size > bytes.remaining()) {
                    throw new BufferUnderflowException();
                }
                byte[] response = new byte[size];
                bytes.get(response);
                session.responses.put(sequence, results.add(Payload.wrap(response)));
            }
            sessions.add(session);
        }
    }
}
