package dev.lockstep.raft.transport.netty.flow;

import java.util.ArrayDeque;

/** Tracks when the undelivered bytes of a stream were queued. Not thread-safe. */
final class Backlog {
    /** Bytes that are queued within this time share a span, which bounds the number of spans. */
    private static final long RESOLUTION_NANOS = 10_000_000;

    private static final class Span {
        final long queuedNanos;
        long end;

        Span(long queuedNanos) {
            this.queuedNanos = queuedNanos;
        }
    }

    private final ArrayDeque<Span> spans = new ArrayDeque<>();
    private long end;

    void add(long bytes, long nowNanos) {
        if (spans.isEmpty() || nowNanos - spans.getLast().queuedNanos > RESOLUTION_NANOS) {
            spans.addLast(new Span(nowNanos));
        }
        end += bytes;
        spans.getLast().end = end;
    }

    void deliveredUpTo(long position) {
        while (!spans.isEmpty() && spans.getFirst().end <= position) {
            spans.removeFirst();
        }
    }

    long ageNanos(long nowNanos) {
        return spans.isEmpty() ? 0 : Math.max(0, nowNanos - spans.getFirst().queuedNanos);
    }
}
