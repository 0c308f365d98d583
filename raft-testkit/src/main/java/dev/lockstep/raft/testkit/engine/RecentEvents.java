package dev.lockstep.raft.testkit.engine;

import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.spi.Envelope;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the last events of a run and formats them only on demand, typically after a failure. This
 * class is not thread-safe.
 */
public final class RecentEvents {
    private static final int LIMIT = 400;

    private final VirtualTime time;
    private long[] times = new long[LIMIT];
    private @Nullable Supplier<?>[] texts = new Supplier<?>[LIMIT];
    private long noted;
    private @Nullable Listener listener;

    /** Observes every event of a run. A listener must not affect the simulation. */
    public interface Listener {
        /** Observes an event other than the sending or arrival of a message. */
        void noted(Supplier<String> text);

        /** Observes a message that enters the network. */
        void sent(NodeId from, NodeId to, Envelope envelope);

        /** Observes an arrival. The envelope is the instance that was sent. */
        void arrived(NodeId from, NodeId to, Envelope envelope);
    }

    RecentEvents(VirtualTime time) {
        this.time = time;
    }

    /** Sets the number of events to keep and discards those recorded so far. */
    public void keep(int events) {
        times = new long[events];
        texts = new Supplier<?>[events];
        noted = 0;
    }

    /**
     * Records an event at the current virtual time.
     *
     * @param text evaluated later, if at all, so it must capture only immutable values
     */
    public void note(Supplier<String> text) {
        store(text);
        if (listener != null) {
            listener.noted(text);
        }
    }

    /** Records that a message entered the network. */
    public void sent(NodeId from, NodeId to, Envelope envelope) {
        store(() -> from + "->" + to + " " + envelope.message());
        if (listener != null) {
            listener.sent(from, to, envelope);
        }
    }

    /** Tells the listener that a message arrived. Arrivals are not kept. */
    public void arrived(NodeId from, NodeId to, Envelope envelope) {
        if (listener != null) {
            listener.arrived(from, to, envelope);
        }
    }

    /** Sets the listener for all further events. */
    public void listen(Listener newListener) {
        listener = newListener;
    }

    private void store(Supplier<String> text) {
        int at = (int) (noted++ % texts.length);
        times[at] = time.now();
        texts[at] = text;
    }

    /** Returns one line per event, oldest first. */
    @Override
    public String toString() {
        StringBuilder lines = new StringBuilder();
        for (long i = Math.max(0, noted - texts.length); i < noted; i++) {
            int at = (int) (i % texts.length);
            Supplier<?> text = texts[at];
            if (text != null) {
                lines.append(VirtualTime.seconds(times[at]))
                        .append("  ")
                        .append(text.get())
                        .append('\n');
            }
        }
        return lines.toString();
    }
}
