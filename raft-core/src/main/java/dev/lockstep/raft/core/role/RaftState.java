package dev.lockstep.raft.core.role;

import dev.lockstep.raft.core.divergence.DivergenceGuard;
import dev.lockstep.raft.core.election.VoteHandler;
import dev.lockstep.raft.core.log.CommitQueue;
import dev.lockstep.raft.core.log.Compaction;
import dev.lockstep.raft.core.log.Configurations;
import dev.lockstep.raft.core.log.CorruptEntries;
import dev.lockstep.raft.core.log.DurabilityTracker;
import dev.lockstep.raft.core.log.LogTruncator;
import dev.lockstep.raft.core.log.LogView;
import dev.lockstep.raft.core.log.PersistBuilder;
import dev.lockstep.raft.core.membership.HistoryGuard;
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
import dev.lockstep.raft.core.state.Health;
import dev.lockstep.raft.core.state.KnownLeader;
import dev.lockstep.raft.core.state.Outbox;
import dev.lockstep.raft.core.state.RoleTransitions;
import dev.lockstep.raft.core.state.TermState;
import dev.lockstep.raft.model.RecoveredReplica;
import dev.lockstep.raft.model.SnapshotMeta;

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
    public final SnapshotFetcher snapshotFetcher;
    public final SnapshotInstaller snapshotInstaller;
    public final SnapshotTaker snapshotTaker;
    public final SnapshotSender snapshotSender;
    public final LogRepair repair;
    public final LeasePromise promises;
    public final NonMembers nonMembers;
    public final MembershipNotifier notifier;
    public final HistoryGuard histories;
    public final DivergenceGuard divergence;

    RaftState(
            Environment env,
            RecoveredReplica recovered,
            BootstrapState bootstrap,
            RoleTransitions transitions,
            SnapshotRole role) {
        SnapshotMeta snapshot = recovered.snapshot();
        long snapshotIndex = snapshot == null ? 0 : snapshot.position().index();
        this.env = env;
        this.bootstrap = bootstrap;
        terms = new TermState(recovered.hardState());
        outbox = new Outbox(terms);
        health = new Health(env);
        knownLeader = new KnownLeader(env, terms, transitions);
        configurations = Configurations.of(recovered);
        log = new LogView(recovered, configurations);
        disk = new DurabilityTracker(terms, log);
        corrupt = new CorruptEntries(log, recovered);
        Compaction compaction = new Compaction(snapshotIndex, env.options().keptLogBytes());
        commits =
                new CommitQueue(env, outbox, health, log, disk, corrupt, compaction, snapshotIndex);
        truncator = new LogTruncator(env, log, disk, corrupt, commits, transitions);
        persists = new PersistBuilder(env, bootstrap, terms, health, log, disk, corrupt);
        snapshots = new SnapshotCatalog(env, outbox, log, corrupt, commits, snapshot);
        snapshotFetcher = new SnapshotFetcher(env, terms, outbox, log, snapshots);
        snapshotInstaller =
                new SnapshotInstaller(
                        env,
                        outbox,
                        configurations,
                        log,
                        compaction,
                        commits,
                        truncator,
                        snapshots,
                        role);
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
                        snapshotInstaller,
                        role);
        snapshotSender =
                new SnapshotSender(
                        env,
                        terms,
                        outbox,
                        knownLeader,
                        log,
                        commits,
                        snapshots,
                        snapshotTaker,
                        role);
        repair =
                new LogRepair(
                        env,
                        bootstrap,
                        outbox,
                        knownLeader,
                        configurations,
                        log,
                        corrupt,
                        snapshotFetcher,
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
                        knownLeader,
                        configurations,
                        nonMembers,
                        transitions);
        divergence = new DivergenceGuard(env, transitions);
    }

    /** Returns whether no snapshot is requested, being taken, being fetched or pending. */
    boolean snapshotsAreIdle() {
        return snapshots.isIdle() && snapshotTaker.isIdle() && snapshotFetcher.isIdle();
    }

    /**
     * Creates a vote handler. It is stateless and rarely needed, so idle groups do not keep one.
     */
    public VoteHandler votes(RoleTransitions transitions) {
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
