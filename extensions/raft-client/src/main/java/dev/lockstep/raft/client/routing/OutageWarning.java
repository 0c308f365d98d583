package dev.lockstep.raft.client.routing;

import java.security.Security;
import java.util.function.Supplier;

/**
 * Logs why no host serves a group. Subscriptions and locks wait without a deadline, so a wrong port
 * or group name would otherwise look like a hang. Runs on the event loop.
 */
final class OutageWarning {
    private static final long FIRST_MILLIS = 5000;
    private static final long REPEAT_MILLIS = 60_000;

    private final String group;
    private final Supplier<String> diagnosis;
    private long dueMillis = FIRST_MILLIS;

    OutageWarning(String group, Supplier<String> diagnosis) {
        this.group = group;
        this.diagnosis = diagnosis;
    }

    /** A pause between calls does not restart the count, because callers retry after timeouts. */
    void tick(long elapsedMillis, boolean hasHost, boolean hasCalls) {
        if (hasHost) {
            dueMillis = FIRST_MILLIS;
        } else if (hasCalls) {
            dueMillis -= elapsedMillis;
            if (dueMillis <= 0) {
                dueMillis = REPEAT_MILLIS;
                ClientRuntime.LOG.warn(
                        "Cannot reach group {}; retrying: {}", group, diagnosis.get());
            }
        }
    }

    /** Returns a sentence to append to a diagnosis, unless the JVM's DNS cache is configured. */
    static String dnsAdvice() {
        boolean isSet =
                Security.getProperty("networkaddress.cache.ttl") != null
                        || System.getProperty("sun.net.inetaddr.ttl") != null;
        return isSet
                ? ""
                : ". If hosts have moved to other IP addresses, the JVM dials the old ones for up to"
                        + " 30 s. Set its security property networkaddress.cache.ttl, or"
                        + " -Dsun.net.inetaddr.ttl, to 1";
    }
}
