package dev.lockstep.raft.runtime.request;

import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.Overloaded;
import java.time.Duration;
import java.util.function.Supplier;

/** Explains to callers why a replica did nothing for their requests. */
public final class RefusalCauses {
    private final Supplier<Duration> retryHint;

    /** Creates the explanations, with the delay that this host suggests to refused callers. */
    public RefusalCauses(Supplier<Duration> retryHint) {
        this.retryHint = retryHint;
    }

    public static NotDone halted(Fault fault) {
        return new NotDone(NotDone.Reason.HALTED, "this replica has stopped: " + fault);
    }

    public static NotDone overtaken() {
        return new NotDone(
                NotDone.Reason.NO_LEADER,
                "a later command overtook this one, because leadership was changing or"
                        + " a message was delayed; nothing was done. It is safe to retry");
    }

    public static NotDone diskFull() {
        return new NotDone(
                NotDone.Reason.DISK_FULL,
                "the leader's disk is full, and no voter with free space has taken "
                        + "over yet; nothing was done. Free space on that disk. It is safe to "
                        + "retry");
    }

    public Overloaded overloaded() {
        return overloaded(Duration.ZERO);
    }

    public Overloaded outOfLogShare() {
        Duration retryAfter = retryHint.get();
        return new Overloaded(
                "the group has used its share of the leader's log, and takes no writes until a"
                        + " snapshot frees space. If this lasts, run 'lockstep resources', and fix the"
                        + " snapshots of the group that holds most of log-disk, or raise storage.log-bytes"
                        + " and restart; nothing was done, try again after "
                        + retryAfter,
                retryAfter);
    }

    /** Returns the refusal of a leader whose host has no memory for another entry. */
    public Overloaded outOfLogMemory() {
        Duration retryAfter = retryHint.get();
        return new Overloaded(
                "the leader's entries that are not yet synced or committed fill their share of the"
                        + " memory budget (memory-bytes), so a disk or a quorum is slower than the writes;"
                        + " nothing was done, try again after "
                        + retryAfter,
                retryAfter);
    }

    /**
     * Uses the longer of the leader's and this host's hints, since either may be the bottleneck.
     */
    public Overloaded overloaded(Duration leadersHint) {
        Duration own = retryHint.get();
        Duration retryAfter = own.compareTo(leadersHint) < 0 ? leadersHint : own;
        return new Overloaded(
                "the leader has too many uncommitted or unapplied entries, its memory budget"
                        + " (memory-bytes) is short, or the group has used its share of the leader's log"
                        + " ('lockstep resources' shows the last two); nothing was done, try again after "
                        + retryAfter,
                retryAfter);
    }
}
