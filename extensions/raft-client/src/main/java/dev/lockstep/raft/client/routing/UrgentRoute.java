package dev.lockstep.raft.client.routing;

import org.jspecify.annotations.Nullable;

/**
 * Chooses the connection for one group's urgent calls. Nothing can overtake the bytes that are
 * queued on a socket, so they get a second connection while bulk data delays them on the first. It
 * is not opened sooner, because hosts limit a client's connections. Runs on the event loop.
 */
final class UrgentRoute {
    /** An urgent call that has waited this long is late. */
    static final long LATE_NANOS = 100_000_000;

    private static final long REOPEN_MILLIS = 1000;

    private final ClientRuntime client;
    private @Nullable Connection spare;
    private long sinceOpenMillis = REOPEN_MILLIS;

    UrgentRoute(ClientRuntime client) {
        this.client = client;
    }

    Connection connectionTo(Connection target) {
        return spare != null && isOpenTo(spare, target) && spare.isReady() ? spare : target;
    }

    private static boolean isOpenTo(Connection spare, Connection target) {
        return !spare.isClosed() && spare.address().equals(target.address());
    }

    /** Opens the second connection, or leaves it to close once it is unused. */
    void tick(long elapsedMillis, @Nullable Connection target, boolean hasLateCall) {
        sinceOpenMillis += elapsedMillis;
        if (target == null || !target.carriesBulkData()) {
            spare = null;
        } else if (spare != null && isOpenTo(spare, target)) {
            spare.keepOpen();
        } else if (hasLateCall && sinceOpenMillis >= REOPEN_MILLIS) {
            sinceOpenMillis = 0;
            spare = client.spareConnection(target.address());
        }
    }
}
