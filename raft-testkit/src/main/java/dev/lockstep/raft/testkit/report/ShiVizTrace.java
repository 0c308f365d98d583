package dev.lockstep.raft.testkit.report;

import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.Map;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.regex.Pattern;

/**
 * Assigns vector clocks to events and formats them as a file that ShiViz can open. Add events in
 * the order in which they happened. Any subset of a run's events gives a valid trace, because the
 * clocks count only the events added.
 *
 * <p>A host name must consist of ASCII letters, digits and {@code _.:-}; the methods throw {@link
 * IllegalArgumentException} for an event on any other. An event's text is shortened to 300
 * characters. This class is not thread-safe.
 */
public final class ShiVizTrace {
    /** The pattern of an event, then an empty delimiter because the file has one execution. */
    private static final String HEADER = "(?<host>\\S*) (?<clock>{.*})\\n(?<event>.*)\n\n";

    private static final Pattern HOST = Pattern.compile("[\\w.:-]+");
    private static final int MAX_TEXT_LENGTH = 300;

    private final StringBuilder log = new StringBuilder(HEADER);
    private final Map<String, Host> hosts = new HashMap<>();

    private static final class Host {
        final Map<String, Integer> clock = new TreeMap<>();

        /** The sender's clock for each message sent to this host. */
        final IdentityHashMap<Object, Map<String, Integer>> incoming = new IdentityHashMap<>();
    }

    /** Creates an empty trace. */
    public ShiVizTrace() {}

    /** Adds an event that involves no other host. */
    public void local(String host, String text) {
        Map<String, Integer> clock = host(host).clock;
        clock.merge(host, 1, Integer::sum);
        StringJoiner json = new StringJoiner(",", " {", "}\n");
        clock.forEach((name, time) -> json.add("\"" + name + "\":" + time));
        log.append(host).append(json);
        // The format has no escapes, so angle brackets must not reach a viewer's HTML.
        Markup.abbreviate(text, MAX_TEXT_LENGTH)
                .replace('\n', ' ')
                .replace('<', '‹')
                .codePoints()
                .forEach(codePoint -> Markup.appendVisibly(log, codePoint));
        log.append('\n');
    }

    /** Adds the sending of a message, which {@link #receive} recognizes by its identity. */
    public void send(String from, String to, Object message, String text) {
        Host receiver = host(to);
        local(from, text);
        receiver.incoming.putIfAbsent(message, Map.copyOf(host(from).clock));
    }

    /** Adds the receipt of a message. It is a local event if the sending was not added. */
    public void receive(String host, Object message, String text) {
        Host receiver = host(host);
        receiver.incoming
                .getOrDefault(message, Map.of())
                .forEach((name, time) -> receiver.clock.merge(name, time, Math::max));
        local(host, text);
    }

    private Host host(String name) {
        if (!HOST.matcher(name).matches()) {
            throw new IllegalArgumentException(
                    "invalid host name \"" + name + "\": use ASCII letters, digits and _.:-");
        }
        return hosts.computeIfAbsent(name, unused -> new Host());
    }

    /** Returns the contents of the file. */
    @Override
    public String toString() {
        return log.toString();
    }
}
