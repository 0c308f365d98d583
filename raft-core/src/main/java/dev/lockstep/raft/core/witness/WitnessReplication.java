package dev.lockstep.raft.core.witness;

import dev.lockstep.raft.core.log.CommitQueue;
import dev.lockstep.raft.core.log.Configurations;
import dev.lockstep.raft.core.log.DurabilityTracker;
import dev.lockstep.raft.core.log.LogView;
import dev.lockstep.raft.core.progress.Progress;
import dev.lockstep.raft.core.progress.ProgressTracker;
import dev.lockstep.raft.core.state.Environment;
import dev.lockstep.raft.core.state.TermState;
import dev.lockstep.raft.model.Entry;
import dev.lockstep.raft.model.EntryKind;
import dev.lockstep.raft.run.Entries;
import dev.lockstep.raft.run.Run;
import java.util.Arrays;

/**
 * Decides how much of the log the leader sends to witnesses.
 *
 * <p>A witness votes only for a log as up to date as its own, but cannot supply entries. A position
 * that no live full replica has would therefore block every election. While the full voters commit
 * by themselves, witnesses receive only committed positions, so every live majority contains a full
 * replica that can win.
 *
 * <p>If an entry has waited an election timeout for a majority made of full replicas while a quorum
 * still responds, the group <em>runs on the witness</em>. It does not wait if too many full
 * replicas are {@linkplain FullMajorityPace persistently slow} or known to have closed; a broken
 * connection is no such knowledge. A position is then sent once the leader and enough other full
 * replicas have persisted it for the witnesses to complete a quorum. Until more full replicas catch
 * up, those disks have the only copies. Entries of older terms are sent only with one of this term,
 * because until then they can be overwritten (§3.6.2).
 *
 * <p>A closing full voter sends {@code ReplicaClosed} to the others, and a port that is found
 * closed counts the same. The replica counts as open again after a new connection, a heartbeat, an
 * election message, or a response to either of these messages.
 */
public final class WitnessReplication {
    private final Environment env;
    private final TermState terms;
    private final Configurations configurations;
    private final LogView log;
    private final DurabilityTracker disk;
    private final CommitQueue commits;
    private final ProgressTracker followers;
    private final FullMajorityPace pace;

    /** The last index that witnesses may receive. It can decrease after a membership change. */
    private long limit;

    /** The highest limit while commits needed witnesses. */
    private long highestLimit;

    /**
     * Whether commits depend on witnesses, or full replicas still lack entries committed that way.
     */
    private boolean running;

    /** Whether witnesses receive uncommitted positions. */
    private boolean sendsUncommitted;

    /**
     * The index that a majority made of full replicas must reach in this round; 0 if it has
     * everything.
     */
    private long awaited;

    private long awaitedSinceNanos;

    public WitnessReplication(
            Environment env,
            TermState terms,
            Configurations configurations,
            LogView log,
            DurabilityTracker disk,
            CommitQueue commits,
            ProgressTracker followers) {
        this.env = env;
        this.terms = terms;
        this.configurations = configurations;
        this.log = log;
        this.disk = disk;
        this.commits = commits;
        this.followers = followers;
        pace = new FullMajorityPace(env, followers);
    }

    /** Returns whether commits depend on a witness. */
    public boolean areNeeded() {
        return running;
    }

    /** Returns the last index that may be sent to the follower now. */
    public long end(Progress follower) {
        return follower.replica.isWitness() ? limit : log.lastIndex();
    }

    /** Returns the entries in the form that the follower stores. */
    public static Entries entriesFor(Progress follower, Entries entries) {
        assert entries.stream().noneMatch(WitnessReplication::isPosition)
                : "the leader has entries without payloads: " + entries;
        if (!follower.replica.isWitness()) {
            return entries;
        }
        Run[] positions = new Run[entries.runCount()];
        Arrays.setAll(positions, i -> entries.run(i).forWitness());
        return Entries.join(positions);
    }

    public static boolean isPosition(Entry entry) {
        return entry.kind() == EntryKind.POSITION;
    }

    /** Recomputes the limit. Called before replicating, and at least once per heartbeat. */
    public void updateLimit() {
        limit = commits.committed();
        if (!configurations.membership().hasWitnesses()) { // some may still be joining or leaving
            running = false;
            sendsUncommitted = false;
            awaited = 0;
            return;
        }
        updateMode(followers.reached(disk.durableIndex(), WitnessReplication::inFull));
        if (sendsUncommitted) {
            long held =
                    Math.min(
                            disk.durableIndex(),
                            followers.reached(disk.durableIndex(), WitnessReplication::orWitness));
            if (log.termAt(held) == terms.current()) {
                limit = Math.max(limit, held);
            }
            highestLimit = Math.max(highestLimit, limit);
        }
    }

    /** The match index for a quorum of full replicas only. */
    private static long inFull(Progress follower) {
        return follower.replica.isWitness() ? 0 : follower.match();
    }

    /** The match index for a quorum that witnesses complete. */
    private static long orWitness(Progress follower) {
        return follower.replica.isWitness() ? Long.MAX_VALUE : follower.match();
    }

    /**
     * Starts or stops running on the witness.
     *
     * @param full the highest index persisted by a majority made of full replicas
     */
    private void updateMode(long full) {
        long timeout = env.electionTimeoutNanos();
        long waitedNanos = env.now() - awaitedSinceNanos;
        pace.update(log.lastIndex(), disk.durableIndex(), full);
        if (full >= awaited) {
            // Measured in rounds, as for a joining server (§4.2.1). Under load a full voter always
            // trails the witnesses, so keeping up is enough.
            boolean catchingUp = full < highestLimit && waitedNanos >= timeout / 2;
            sendsUncommitted &= catchingUp || pace.delaysWrites();
            awaited = full < log.lastIndex() ? log.lastIndex() : 0;
            awaitedSinceNanos = env.now();
            waitedNanos = 0;
        }
        if (!sendsUncommitted
                && full < awaited
                && (waitedNanos >= timeout || pace.delaysWrites() || isFullMajorityClosed())
                && followers.silenceNanos() < timeout / 2) {
            sendsUncommitted = true;
            awaited = log.lastIndex();
            awaitedSinceNanos = env.now();
        }
        running = sendsUncommitted || running && full < highestLimit;
    }

    /** Returns whether closed replicas rule out a majority made of full replicas. */
    private boolean isFullMajorityClosed() {
        return env.hasClosedPeers() && followers.reached(1, this::openInFull) == 0;
    }

    private long openInFull(Progress follower) {
        return follower.replica.isWitness() || env.isClosed(follower.replica.node()) ? 0 : 1;
    }
}
