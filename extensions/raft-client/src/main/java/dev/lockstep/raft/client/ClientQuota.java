package dev.lockstep.raft.client;

import dev.lockstep.raft.client.wire.Request;
import dev.lockstep.raft.model.LogText;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.Overloaded;
import dev.lockstep.raft.model.SessionId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The resources that one client holds on this host, over all of its connections. */
final class ClientQuota {
    record Limits(
            int connections,
            int connectionsPerClient,
            int requests,
            int subscriptions,
            int sessions,
            long bytes,
            int requestBytes,
            Duration handshakeTimeout) {}

    private record SessionKey(String group, SessionId id) {}

    private static final Duration RETRY_AFTER = Duration.ofMillis(10);

    private final String client;
    private final Limits limits;
    private final Map<SessionKey, Long> sessionDeadlines = new HashMap<>();

    /** Whether a session has been requested since the last {@link #sessionsToVerify}. */
    private boolean wantsSessions;

    private int connections;
    private int requests;
    private int openingSessions;
    private int subscriptions;
    private long requestBytes;
    private long unsentBytes;
    private long unsentPageBytes;

    ClientQuota(String client, Limits limits) {
        this.client = client;
        this.limits = limits;
    }

    String client() {
        return client;
    }

    boolean tryConnect() {
        if (connections >= limits.connectionsPerClient) {
            return false;
        }
        connections++;
        return true;
    }

    void disconnected() {
        connections--;
    }

    /**
     * Counts a call until {@link #release}, or throws {@link NotDone}.
     *
     * @param reserved whether it may exceed the limits on requests in flight
     */
    void acquire(Request request, boolean reserved) {
        checkSize(request);
        if (!reserved && requestBytes > 0 && requestBytes + request.dataBytes() > limits.bytes) {
            throw overloaded("client-server.max-bytes-per-client");
        }
        if (!reserved && requests >= limits.requests) {
            throw overloaded("client-server.max-requests-per-client");
        }
        requests++;
        requestBytes += request.dataBytes();
    }

    void release(Request request) {
        requestBytes -= request.dataBytes();
        requests--;
    }

    private void checkSize(Request request) {
        if (request.dataBytes() > limits.requestBytes) {
            throw new NotDone(
                    NotDone.Reason.TOO_LARGE,
                    "the request exceeds client-server.max-request-bytes; nothing was done");
        }
    }

    /** Throws {@link NotDone} unless the client may have another subscription. */
    void checkSubscription(Request.NextEvents request) {
        checkSize(request);
        if (subscriptions >= limits.subscriptions) {
            // Not retryable: a subscription has no deadline, so it would stall without an error.
            throw new NotDone(
                    NotDone.Reason.REFUSED,
                    "this client has reached client-server.max-subscriptions-per-client ("
                            + limits.subscriptions
                            + "); close some subscriptions or raise the limit");
        }
    }

    void subscriptionsChanged(int delta) {
        subscriptions += delta;
    }

    void unsentPagesChanged(int deltaBytes) {
        unsentPageBytes += deltaBytes;
    }

    void unsentChanged(int deltaBytes) {
        unsentBytes += deltaBytes;
    }

    boolean hasTooManyUnsentBytes() {
        return unsentBytes >= limits.bytes;
    }

    /** Counts a session that is being opened, or throws {@link NotDone}. */
    void reserveSession() {
        wantsSessions = true;
        if (sessionDeadlines.size() + openingSessions >= limits.sessions) {
            throw new NotDone(
                    NotDone.Reason.TOO_MANY_SESSIONS,
                    "this client has reached client-server.max-sessions-per-client ("
                            + limits.sessions
                            + "); nothing was done. Close some sessions");
        }
        openingSessions++;
    }

    /** Ends a reservation. The session is null if it could not be opened. */
    void sessionOpened(String group, @Nullable SessionId id, Duration timeout) {
        openingSessions--;
        if (id != null) {
            sessionDeadlines.put(new SessionKey(group, id), System.nanoTime() + timeout.toNanos());
        }
    }

    void renewSession(String group, SessionId id, Duration timeout) {
        sessionDeadlines.replace(new SessionKey(group, id), System.nanoTime() + timeout.toNanos());
    }

    void closeSession(String group, SessionId id) {
        sessionDeadlines.remove(new SessionKey(group, id));
    }

    /**
     * Returns the sessions by group if the client is approaching its limit, and otherwise none.
     * Some may have been closed through another host.
     */
    Map<String, List<SessionId>> sessionsToVerify() {
        if (!wantsSessions || sessionDeadlines.size() < limits.sessions / 2) {
            return Map.of();
        }
        wantsSessions = false;
        Map<String, List<SessionId>> byGroup = new HashMap<>();
        for (SessionKey key : sessionDeadlines.keySet()) {
            byGroup.computeIfAbsent(key.group, group -> new ArrayList<>()).add(key.id);
        }
        return byGroup;
    }

    void expireSessions(long nowNanos) {
        sessionDeadlines.values().removeIf(deadline -> nowNanos - deadline > 0);
    }

    ClientUsage.Client usage(long subscriptionBytes) {
        return new ClientUsage.Client(
                LogText.escape(client),
                (long) requests * ConnectionMemory.REQUEST_OVERHEAD_BYTES
                        + requestBytes
                        + unsentBytes
                        + unsentPageBytes
                        + subscriptionBytes,
                requests,
                (long) sessionDeadlines.size() + openingSessions,
                subscriptions,
                subscriptionBytes);
    }

    boolean isUnused() {
        return connections == 0
                && requests == 0
                && subscriptions == 0
                && sessionDeadlines.isEmpty();
    }

    static Overloaded overloaded(String limit) {
        return new Overloaded(
                "this client has reached "
                        + limit
                        + "; nothing was done. Send fewer requests at once",
                RETRY_AFTER);
    }
}
