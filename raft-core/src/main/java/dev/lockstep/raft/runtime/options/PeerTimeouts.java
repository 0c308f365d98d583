package dev.lockstep.raft.runtime.options;

import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.RaftOptions;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * The election timeouts of the connected hosts, which limit this host's heartbeat interval. A host
 * loses its run-time changes when it restarts, so its timeout can stop fitting at any time.
 *
 * <p>Hosts advertise only the timeouts that were changed at run time. Any other is assumed to equal
 * the one that is configured here.
 *
 * <p>If a leader's heartbeat interval exceeds a third of a connected peer's timeout, it uses a
 * tenth of that timeout instead.
 *
 * <p>Immutable.
 */
public final class PeerTimeouts {
    public static final PeerTimeouts NONE = new PeerTimeouts(List.of());

    private static final String KEY = "election-timeout";
    private static final String HOST = "host";

    /** Keeps the text below 1.5 KiB, so that it fits in a message with the other attributes. */
    private static final int MAX_ADVERTISED = 40;

    /** As in the default options. It leaves time for omitted and delayed heartbeats. */
    private static final int HEARTBEATS_PER_TIMEOUT = 10;

    private static final Duration MIN_HEARTBEAT = Duration.ofMillis(1);

    private final List<Map<String, Duration>> peers;

    /** Reads the results of {@link #describe} on other hosts, skipping anything else. */
    public PeerTimeouts(Collection<String> advertised) {
        peers = advertised.stream().map(PeerTimeouts::parse).toList();
    }

    private static Map<String, Duration> parse(String text) {
        Map<String, Duration> timeouts = new HashMap<>();
        for (String pair : text.split(" ", -1)) {
            if (pair.matches("\\w+=\\d{1,15}")) {
                int equals = pair.indexOf('=');
                timeouts.put(
                        pair.substring(0, equals),
                        Duration.ofMillis(Long.parseLong(pair.substring(equals + 1))));
            }
        }
        return timeouts;
    }

    /**
     * Returns the text that a host advertises, which is empty if it has changed no timeout. If
     * there are too many, it omits the longest, which can only make heartbeats more frequent.
     */
    public static String describe(Overrides overrides) {
        Map<String, Duration> timeouts = new TreeMap<>();
        String ofHost = overrides.values().get(KEY);
        if (ofHost != null) {
            timeouts.put(HOST, OptionText.duration(ofHost));
        }
        for (GroupId group : overrides.groups()) {
            String own = overrides.values().get("groups." + group.name() + "." + KEY);
            if (own != null) {
                timeouts.put(nameOf(group), OptionText.duration(own));
            }
        }
        return timeouts.entrySet().stream()
                .sorted(Map.Entry.comparingByValue())
                .limit(MAX_ADVERTISED)
                .map(each -> each.getKey() + "=" + each.getValue().toMillis())
                .collect(Collectors.joining(" "));
    }

    private static String nameOf(GroupId group) {
        return Long.toHexString(group.key());
    }

    /**
     * Returns the options with a heartbeat interval that fits the timeout of every peer.
     *
     * @param configured the group's configured options
     * @param host the host's configured options
     */
    public RaftOptions fit(
            GroupId group, RaftOptions options, RaftOptions configured, RaftOptions host) {
        Duration unchanged = configured.electionTimeout();
        boolean followsHost = unchanged.equals(host.electionTimeout());
        Duration shortest = options.electionTimeout();
        for (Map<String, Duration> peer : peers) {
            Duration timeout =
                    peer.getOrDefault(
                            nameOf(group),
                            followsHost ? peer.getOrDefault(HOST, unchanged) : unchanged);
            shortest = timeout.compareTo(shortest) < 0 ? timeout : shortest;
        }
        if (options.heartbeatInterval().multipliedBy(3).compareTo(shortest) <= 0) {
            return options;
        }
        Duration interval = shortest.dividedBy(HEARTBEATS_PER_TIMEOUT);
        return options.with()
                .heartbeatInterval(interval.compareTo(MIN_HEARTBEAT) < 0 ? MIN_HEARTBEAT : interval)
                .build();
    }
}
