package dev.lockstep.raft.testkit;

import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.testkit.engine.VirtualTime;
import dev.lockstep.raft.testkit.report.RunReport;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/** Remembers the faults that a run injected, for its report. */
final class FaultLog {
    private record Injection(FaultAction action, NodeId node) {}

    private final VirtualTime time;
    private final List<Injection> injections = new ArrayList<>();
    private long minorityBrokenNanos = Long.MAX_VALUE;
    private long healedNanos = Long.MAX_VALUE;

    FaultLog(VirtualTime time) {
        this.time = time;
    }

    void injected(FaultAction action, NodeId node) {
        injections.add(new Injection(action, node));
    }

    void minorityBroken() {
        minorityBrokenNanos = time.now();
    }

    void allHealed() {
        healedNanos = time.now();
    }

    void addTo(RunReport report) {
        long scheduleEnd = Math.min(minorityBrokenNanos, time.now());
        for (Injection each : injections) {
            FaultAction action = each.action();
            report.fault(
                    action.kind().name().toLowerCase(Locale.ROOT).replace('_', '-'),
                    "fault "
                            + action.number()
                            + (hasVictim(action.kind()) ? " on " + each.node() : ""),
                    action.atNanos(),
                    Math.min(scheduleEnd, action.atNanos() + lastsNanos(action)));
        }
        if (minorityBrokenNanos <= time.now()) {
            report.fault(
                    "broken-minority",
                    "a majority is healed and any other nodes stay faulty",
                    minorityBrokenNanos,
                    Math.min(healedNanos, time.now()));
        }
    }

    private static boolean hasVictim(FaultKind kind) {
        return switch (kind) {
            case BLACKOUT, PARTITION, MEMBER_CHANGE, SPARE_HOST, REBUILT_HOST -> false;
            default -> true;
        };
    }

    private static long lastsNanos(FaultAction action) {
        return switch (action.kind()) {
            case FAILED_SYNC,
                    FAILED_READ,
                    DISCONNECT,
                    CLOCK_JUMP,
                    FLOOD,
                    TRANSFER,
                    MEMBER_CHANGE,
                    SPARE_HOST,
                    REBUILT_HOST,
                    FLIPPED_BIT,
                    BIT_ROT,
                    MISPLACED_WRITE ->
                    0;
            default -> action.lastsNanos();
        };
    }
}
