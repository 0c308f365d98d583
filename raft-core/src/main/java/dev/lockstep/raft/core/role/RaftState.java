package dev.lockstep.raft.core.role;

import dev.lockstep.raft.core.divergence.DivergenceGuard;
import dev.lockstep.raft.core.election.VoteHandler;
import dev.lockstep.raft.core.health.Health;
import dev.lockstep.raft.core.history.Abstention;
import dev.lockstep.raft.core.history.HistoryGuard;
import dev.lockstep.raft.core.history.UnopenedVoters;
import dev.lockstep.raft.core.log.CommandTracker;
import dev.lockstep.raft.core.log.CommitQueue;
import dev.lockstep.raft.core.log.Compaction;
import dev.lockstep.raft.core.log.Configurations;
import dev.lockstep.raft.core.log.CorruptEntries;
import dev.lockstep.raft.core.log.DurabilityTracker;
import dev.lockstep.raft.core.log.LogTruncator;
import dev.lockstep.raft.core.log.LogView;
import dev.lockstep.raft.core.log.PersistBuilder;
import dev.lockstep.raft.core.membership.MembershipNotifier;
import dev.lockstep.raft.core.membership.NonMembers;
import dev.lockstep.raft.core.read.LeasePromise;
import dev.lockstep.raft.core.replication.LogRepair;
import dev.lockstep.raft.core.snapshot.SnapshotCatalog;
import dev.lockstep.raft.core.snapshot.SnapshotFetcher;
import dev.lockstep.raft.core.snapshot.SnapshotInstaller;
import dev.lockstep.raft.core.snapshot.SnapshotRole;
import dev.lockstep.raft.core.snapshot.SnapshotSender;
import dev.lockstep.raft.core.snapshot.SnapshotTaker;
import dev.lockstep.raft.core.state.BootstrapState;
import dev.lockstep.raft.core.state.Environment;
import dev.lockstep.raft.core.state.KnownLeader;
import dev.lockstep.raft.core.state.Outbox;
import dev.lockstep.raft.core.state.RoleTransitions;
import dev.lockstep.raft.core.state.TermState;
import dev.lockstep.raft.model.RecoveredReplica;
import dev.lockstep.raft.model.SnapshotMeta;
import org.jspecify.annotations.Nullable;

/**
 * Creates and connects the components that outlive a role. Only the roles and the dispatch layer
 * see this class; each component receives just the others that it uses.
 */
public final class RaftState {
    public final Environment env;
    public final BootstrapState bootstrap;
    public final TermState terms;
    public final Outbox outbox;
    public final Health health;
    public final KnownLeader knownLeader;
    public final Configurations configurations;
    public final LogView log;
    public final DurabilityTracker disk;
    public final CorruptEntries corrupt;
    public final CommitQueue commits;
    final LogTruncator truncator;
    public final PersistBuilder persists;
    public final SnapshotCatalog snapshots;
    public final SnapshotTaker snapshotTaker;
    public final LeasePromise promises;
    public final NonMembers nonMembers;
    public final MembershipNotifier notifier;
    public final HistoryGuard histories;
    public final UnopenedVoters unopened;
    private final Compaction compaction;
    private final RoleTransitions transitions;
    private final SnapshotRole role;

    // Most replicas never need these, so they are created on first use.
    private @Nullable SnapshotFetcher snapshotFetcher;
    private @Nullable LogRepair repair;
    private @Nullable DivergenceGuard divergence;
    private @Nullable Abstention abstention;

    RaftState(
            Environment env,
            RecoveredReplica recovered,
            BootstrapState bootstrap,
            CommandTracker commands,
            RoleTransitions transitions,
            SnapshotRole role) {
        SnapshotMeta snapshot = recovered.snapshot();
        long snapshotIndex = snapshot == null ? 0 : snapshot.position().index();
        this.env = env;
        this.bootstrap = bootstrap;
        this.transitions = transitions;
        this.role = role;
        terms = new TermState(recovered.hardState());
        outbox = new Outbox(terms);
        health = new Health(env);
        knownLeader = new KnownLeader(env, terms, transitions);
        configurations = Configurations.of(recovered);
        log = new LogView(recovered, configurations, commands);
        disk = new DurabilityTracker(terms, log);
        corrupt = new CorruptEntries(log, recovered);
        compaction = new Compaction(snapshotIndex, env.options().keptLogBytes());
        commits =
                new CommitQueue(env, outbox, health, log, disk, corrupt, compaction, snapshotIndex);
        truncator = new LogTruncator(env, log, disk, corrupt, commits, transitions);
        persists = new PersistBuilder(env, bootstrap, terms, health, log, disk, corrupt);
        snapshots = new SnapshotCatalog(env, outbox, log, corrupt, commits, snapshot);

        snapshotTaker =
                new SnapshotTaker(
                        env,
                        terms,
                        outbox,
                        configurations,
                        log,
                        compaction,
                        commits,
                        truncator,
                        snapshots,
                        role);

        promises =
                new LeasePromise(
                        env, terms, recovered.hardState().longestPromiseNanos(), env.now());
        nonMembers = new NonMembers();
        notifier =
                new MembershipNotifier(
                        env, outbox, configurations, corrupt, commits, recovered.beganAnew());
        histories =
                new HistoryGuard(
                        env,
                        bootstrap,
                        outbox,
                        terms,
                        knownLeader,
                        configurations,
                        commands,
                        nonMembers,
                        transitions,
                        role);
        unopened = new UnopenedVoters(env, bootstrap, outbox, configurations, histories);
        if (corrupt.exist()) {
            repair = newRepair();
        }
    }

    public SnapshotFetcher snapshotFetcher() {
        if (snapshotFetcher == null) {
            snapshotFetcher =
                    new SnapshotFetcher(env, terms, outbox, log, snapshots, configurations);
        }
        return snapshotFetcher;
    }

    /** Returns false if no snapshot download can be in progress. */
    public boolean hasSnapshotFetcher() {
        return snapshotFetcher != null;
    }

    public LogRepair repair() {
        if (repair == null) {
            repair = newRepair();
        }
        return repair;
    }

    /** Returns false if no entry is corrupt and no peer has asked for a copy of one. */
    public boolean hasRepair() {
        return repair != null;
    }

    private LogRepair newRepair() {
        return new LogRepair(
                env,
                bootstrap,
                outbox,
                knownLeader,
                configurations,
                log,
                corrupt,
                snapshotFetcher(),
                role);
    }

    public DivergenceGuard divergence() {
        if (divergence == null) {
            divergence = new DivergenceGuard(env, transitions);
        }
        return divergence;
    }

    /** Returns whether the replica halted because its hashes differ from the majority's. */
    public boolean isDistrusted() {
        return divergence != null && divergence.isDistrusted();
    }

    /** Returns a new installer, which has no state of its own. */
    public SnapshotInstaller snapshotInstaller() {
        return new SnapshotInstaller(
                env, outbox, configurations, log, compaction, commits, truncator, snapshots, role);
    }

    /** Returns a new sender, which has no state of its own. */
    public SnapshotSender snapshotSender() {
        return new SnapshotSender(
                env, terms, outbox, knownLeader, log, commits, snapshots, snapshotTaker, role);
    }

    /** Records that this replica's log may lack entries that it acknowledged. */
    public void mayBeReverted() {
        abstention = new Abstention();
    }

    /** Returns null unless the log may be reverted. */
    @Nullable Abstention abstention() {
        return abstention;
    }

    /**
     * Creates a vote handler. It is stateless and rarely needed, so idle groups do not keep one.
     */
    public VoteHandler votes() {
        return new VoteHandler(
                env,
                terms,
                outbox,
                knownLeader,
                configurations,
                disk,
                promises,
                nonMembers,
                transitions);
    }
}
