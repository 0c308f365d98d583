package dev.lockstep.raft.runtime.health;

import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.HostFinding;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.spi.Clock;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the refused connections that still matter: a refusal ends when its peer connects, or when
 * it is no longer repeated. Thread-safe.
 */
public final class Refusals {
    /** Three times the interval at which the Netty transport repeats a report. */
    private static final long EXPIRY_NANOS = Duration.ofSeconds(90).toNanos();

    private static final int KEPT = 16;

    private record Refusal(@Nullable NodeId peer, Fault fault, long atNanos) {}

    private final Clock clock;
    private final Deque<Refusal> latest = new ArrayDeque<>();

    public Refusals(Clock clock) {
        this.clock = clock;
    }

    public synchronized void refused(@Nullable NodeId peer, Fault fault) {
        latest.removeIf(old -> Objects.equals(old.peer, peer) && old.fault.code() == fault.code());
        latest.addLast(new Refusal(peer, fault, clock.nanoTime()));
        if (latest.size() > KEPT) {
            latest.removeFirst();
        }
    }

    /** Also ends the refusals of unidentified peers, since this may be the one. */
    public synchronized void connected(NodeId peer) {
        latest.removeIf(old -> old.peer == null || old.peer.equals(peer));
    }

    public synchronized List<HostFinding> findings() {
        long nowNanos = clock.nanoTime();
        latest.removeIf(old -> nowNanos - old.atNanos >= EXPIRY_NANOS);
        return latest.stream()
                .map(
                        each ->
                                FaultCheck.finding(
                                        HostFinding.Severity.WARNING,
                                        each.fault.code().name(),
                                        each.fault.message(),
                                        List.of()))
                .toList();
    }
}
