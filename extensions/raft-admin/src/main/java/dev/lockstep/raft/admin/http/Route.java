package dev.lockstep.raft.admin.http;

import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** The handler of one path. It runs on the event loop and must not block. */
public record Route(Kind kind, Function<Request, CompletableFuture<Response>> handler) {
    /** Determines a route's method, access checks and share of the connections. */
    public enum Kind {
        /**
         * A GET, or the OPTIONS of HAProxy's check, under any host name. It is never refused for
         * load.
         */
        PROBE(Integer.MAX_VALUE),
        /** A GET without credentials. */
        READ(128),
        /** A GET with credentials, whose response has names that the application chose. */
        LIST(32),
        /** Like a read, but it sets its own deadline, and is cancelled if the client leaves. */
        WAIT(8),
        /** A POST with credentials, which is logged. */
        CHANGE(64),
        /** Like a change, but its response is application data and stays out of the log. */
        DATA(32),
        /** Like a change, but its response occupies a thread. */
        DOWNLOAD(4);

        final int maxInFlight;

        Kind(int maxInFlight) {
            this.maxInFlight = maxInFlight;
        }

        boolean needsCredentials() {
            return this == LIST || isPost();
        }

        boolean isPost() {
            return this == CHANGE || this == DATA || this == DOWNLOAD;
        }
    }
}
