package dev.lockstep.raft.testkit;

import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.spi.Envelope;
import dev.lockstep.raft.testkit.engine.RecentEvents;
import dev.lockstep.raft.testkit.engine.VirtualTime;
import dev.lockstep.raft.testkit.report.ShiVizTrace;
import java.util.ArrayDeque;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Records a run's events and selects as many for a trace as ShiViz can draw. */
final class EventLog implements RecentEvents.Listener {
    private static final int MAX_RECORDED = 500_000;
    private static final int LAST_EVENTS = 1_500;
    private static final int EARLIER_STATE_CHANGES = 500;
    private static final Pattern NODE = Pattern.compile("\\bn\\d+\\b");
    private static final Pattern STATE_CHANGE = Pattern.compile("(n\\d+:?|fault:|disk|operator) ");

    private sealed interface Event {
        long atNanos();

        void addTo(ShiVizTrace trace);
    }

    /** Belongs to the first node that it names. Faults belong to the simulator. */
    private record Note(long atNanos, Supplier<String> text) implements Event {
        @Override
        public void addTo(ShiVizTrace trace) {
            String line = text.get();
            Matcher node = NODE.matcher(line);
            String host = !line.startsWith("fault:") && node.find() ? node.group() : "simulator";
            trace.local(host, VirtualTime.seconds(atNanos) + " " + line);
        }
    }

    private record Send(long atNanos, NodeId from, NodeId to, Envelope envelope) implements Event {
        @Override
        public void addTo(ShiVizTrace trace) {
            trace.send(
                    from.toString(),
                    to.toString(),
                    envelope,
                    VirtualTime.seconds(atNanos) + " to " + to + ": " + envelope.message());
        }
    }

    private record Arrival(long atNanos, NodeId from, NodeId to, Envelope envelope)
            implements Event {
        @Override
        public void addTo(ShiVizTrace trace) {
            trace.receive(
                    to.toString(),
                    envelope,
                    VirtualTime.seconds(atNanos) + " from " + from + ": " + envelope.message());
        }
    }

    private final VirtualTime time;
    private final Runnable afterEvent;
    private final ArrayDeque<Event> events = new ArrayDeque<>();

    EventLog(VirtualTime time, Runnable afterEvent) {
        this.time = time;
        this.afterEvent = afterEvent;
    }

    @Override
    public void noted(Supplier<String> text) {
        add(new Note(time.now(), text));
    }

    @Override
    public void sent(NodeId from, NodeId to, Envelope envelope) {
        add(new Send(time.now(), from, to, envelope));
    }

    @Override
    public void arrived(NodeId from, NodeId to, Envelope envelope) {
        add(new Arrival(time.now(), from, to, envelope));
    }

    private void add(Event event) {
        if (events.size() == MAX_RECORDED) {
            events.removeFirst();
        }
        events.add(event);
        afterEvent.run();
    }

    /** Returns the last events up to a time, preceded by earlier faults and state changes. */
    ShiVizTrace traceUntil(long endNanos) {
        ArrayDeque<Event> selected = new ArrayDeque<>();
        var latestFirst = events.descendingIterator();
        while (latestFirst.hasNext() && selected.size() < LAST_EVENTS + EARLIER_STATE_CHANGES) {
            Event event = latestFirst.next();
            if (event.atNanos() <= endNanos
                    && (selected.size() < LAST_EVENTS || isStateChange(event))) {
                selected.addFirst(event);
            }
        }
        ShiVizTrace trace = new ShiVizTrace();
        selected.forEach(event -> event.addTo(trace));
        return trace;
    }

    private static boolean isStateChange(Event event) {
        return event instanceof Note note && STATE_CHANGE.matcher(note.text().get()).lookingAt();
    }
}
