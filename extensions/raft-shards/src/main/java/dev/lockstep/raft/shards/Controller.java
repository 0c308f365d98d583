package dev.lockstep.raft.shards;

import dev.lockstep.raft.concurrent.ManagedFuture;
import dev.lockstep.raft.model.Configuration;
import dev.lockstep.raft.model.HostFinding;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.node.GroupManager;
import dev.lockstep.raft.node.GroupStatus;
import dev.lockstep.raft.node.RaftHost;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs one set on one host. Each round derives its work from the directory, the local replicas and
 * the other hosts' advertisements:
 *
 * <ol>
 *   <li>It opens the shards that this host founds, and deletes those that have left it.
 *   <li>It opens one shard that this host should gain, and advertises that replica.
 *   <li>For each group that this host leads, it takes the next step and reports the members.
 * </ol>
 */
final class Controller implements GroupManager {
    private static final Logger LOG = LoggerFactory.getLogger(Controller.class);

    /** Keeps a command of reports far below the default limit on its size. */
    private static final int MAX_REPORTS = 128;

    /** The election timeouts for which too few hosts wait for one of them to create the set. */
    private static final int JOIN_TIMEOUTS = 5;

    private final RaftHost host;
    private final ShardSettings settings;
    private final ShardNames names;
    private final String directoryName;
    private final NodeId self;
    private final ControlLoop loop;
    private final LocalShards shards;
    private final Receiver receiver;
    private final Directory directory;
    private final Advertiser advertiser;
    private final HostLists hostLists;
    private final ReadinessExemptions exemptions;
    private final boolean startedWithShards;
    private final long startedNanos;
    private final CompletableFuture<Void> ready = new ManagedFuture<>();
    private final Queue<CompletableFuture<ShardStatus>> settling = new ConcurrentLinkedQueue<>();

    /** Null until all fields are set, because the host knows its manager earlier. */
    private volatile @Nullable Shards api;

    /** Why this host takes no part in the set, or null. */
    private volatile @Nullable String refusal;

    private volatile boolean stopped;

    Controller(RaftHost host, ShardSettings settings) throws IOException {
        this.host = host;
        this.settings = settings;
        names = settings.names();
        directoryName = names.directory();
        self = host.identity().node();
        List<String> logs = host.unopened().stream().map(each -> each.group().name()).toList();
        Set<Integer> stored = numbers(logs);
        Set<Integer> files = numbers(settings.stores().list());
        startedWithShards = !stored.isEmpty();
        if (startedWithShards && !logs.contains(directoryName) && host.peers().size() == 1) {
            throw new IllegalStateException(
                    ("this host stores shards of '%s' but not the group %s, and"
                                    + " has no peer to get it from. Nothing was changed. Restore"
                                    + " that group too, or list the other hosts as peers")
                            .formatted(names.set(), directoryName));
        }
        if (!files.isEmpty() && !startedWithShards && !logs.contains(directoryName)) {
            throw new IllegalStateException(
                    ("this host has no log of '%s', but its directory for stores"
                                    + " holds %d of the shards, such as %s. They may be another"
                                    + " host's, or the last copies. Nothing was changed. Correct"
                                    + " the directories or, if the log is lost for good, move"
                                    + " these stores away")
                            .formatted(
                                    names.set(),
                                    files.size(),
                                    names.group(files.iterator().next())));
        }
        loop = new ControlLoop(self, host.manage("shards-" + names.set(), this), this::round);
        shards = new LocalShards(host, names, settings.stores(), loop);
        startedNanos = loop.nowNanos();
        receiver = new Receiver(shards, loop);
        directory =
                new Directory(
                        host, settings, loop, startedWithShards || logs.contains(directoryName));
        advertiser = new Advertiser(host, settings, shards, loop);
        hostLists = new HostLists(names, directory, this::hosts, loop);
        exemptions = new ReadinessExemptions(names, directory, shards, loop);
        shards.openStored(stored, files);
        advertise(null);
    }

    private Set<Integer> numbers(Collection<String> groups) {
        return groups.stream()
                .map(names::numberOf)
                .filter(shard -> shard >= 0)
                .collect(Collectors.toCollection(TreeSet::new));
    }

    void start(Shards started) {
        api = started;
        Runnable unusedRemoval = host.reportFindings(this::findings);
        loop.start();
    }

    @Nullable Shards api() {
        return api;
    }

    private HostView hosts() {
        return new HostView(host, loop.managed(), names);
    }

    private void round() {
        HostView hosts = hosts();
        hostLists.review(hosts);
        checkSettings(hosts);
        DirectoryState state = refusal == null && directory.isCurrent() ? directory.state() : null;
        boolean moves = state != null && !directory.isRestored(state);
        if (refusal == null) {
            directory.advance(hosts);
        }
        shards.reconcile(state, hosts);
        advertise(
                state != null && moves && hosts.isAdmitted(self, state.layout())
                        ? receiver.choose(state, hosts)
                        : null);
        if (state != null) {
            lead(state, moves, hosts);
        }
        completeWaiters(state);
    }

    private void checkSettings(HostView hosts) {
        DirectoryState known = directory.state();
        Advertisement other = known == null && !startedWithShards ? hosts.anyWithData() : null;
        int actual = known != null ? known.count() : other != null ? other.count() : names.count();
        if (actual != names.count()) {
            refuse(names.otherCount(actual));
        } else if (!settings.mayCreate()
                && settings.initialHosts().stream().map(hosts::of).allMatch(Controller::isEmpty)
                && directory.group().history().isEmpty()
                && loop.nowNanos() - startedNanos > JOIN_TIMEOUTS * loop.timeoutNanos()) {
            refuse(ShardSettings.tooFewHosts(names, settings.replicas(), settings.initialHosts()));
        }
    }

    private static boolean isEmpty(@Nullable Advertisement theirs) {
        return theirs != null && !theirs.hasData();
    }

    private void refuse(String message) {
        if (refusal == null) {
            refusal = message;
            LOG.error("{}", message);
            ready.completeExceptionally(new NotDone(NotDone.Reason.REFUSED, message));
        }
    }

    private void advertise(@Nullable LocalShard offered) {
        boolean hasData = startedWithShards || (directory.state() != null && refusal == null);
        advertiser.advertise(hasData, directory, offered);
    }

    /** Moves the shards that this host leads, and tells the directory what it does not know. */
    private void lead(DirectoryState state, boolean moves, HostView hosts) {
        List<Report> news = new ArrayList<>();
        for (int shard = 0; shard < state.count(); shard++) {
            Report last = state.report(shard);
            LocalShard local = shards.get(shard);
            GroupStatus status = local == null || local.leaving ? null : local.group.status();
            Configuration committed = status == null ? null : Mover.stable(status);
            Report next = null;
            if (local != null && status != null && committed != null) {
                next = advance(local, status.term(), committed, state, moves, hosts);
            } else if (status != null && status.role() == Role.LEADER) {
                loop.soon();
            } else if (last != null
                    && self.equals(last.leader())
                    && (status == null || status.leader() == null)) {
                next = last.withoutLeader();
            }
            if (next != null
                    && !next.equals(last)
                    && next.supersedes(last)
                    && mayTell(next, last)) {
                news.add(next);
            }
        }
        if (!news.isEmpty()) {
            directory.submit(
                    DirectoryFormat.report(news.subList(0, Math.min(news.size(), MAX_REPORTS))));
            loop.soon();
        }
    }

    /** Leaders of two histories overrule each other's reports, so each pauses between its own. */
    private boolean mayTell(Report next, @Nullable Report last) {
        if (last == null || last.history().equals(next.history())) {
            return true;
        }
        loop.soon();
        return loop.isTimed();
    }

    private @Nullable Report advance(
            LocalShard local,
            long term,
            Configuration committed,
            DirectoryState state,
            boolean moves,
            HostView hosts) {
        UUID history = local.group.history().orElse(null);
        if (history == null) {
            return null;
        }
        Layout layout = state.layout();
        Report last = state.report(local.number);
        MoveRules.Step outcome = new MoveRules.Wait(ShardStatus.Reason.QUEUED, "", false);
        // Until a founder has reported, the others may not know that the shard must not be founded.
        if (moves && last != null) {
            Layout.Assignment wanted = layout.shards().get(local.number);
            MoveRules.Goal goal =
                    new MoveRules.Goal(
                            local.number, layout, wanted.voters(), List.of(), wanted.leader());
            boolean confirmed =
                    last.conformsTo(layout)
                            && last.history().equals(history)
                            && last.index() == committed.index();
            outcome = local.mover.advance(term, committed, goal, hosts, confirmed);
        }
        MoveRules.Wait wait = outcome instanceof MoveRules.Wait waiting ? waiting : null;
        return outcome == null
                ? null
                : new Report(
                        local.number,
                        history,
                        term,
                        committed.index(),
                        self,
                        Nodes.of(committed.membership().voters()),
                        Nodes.of(committed.membership().learners()),
                        layout.version(),
                        wait == null ? null : wait.reason(),
                        wait == null ? "" : wait.detail());
    }

    private void completeWaiters(@Nullable DirectoryState state) {
        if (!ready.isDone()) {
            loop.soon();
            boolean exists = state == null ? startedWithShards : !state.reports().contains(null);
            if (exists
                    && notReady() == null
                    && shards.all().stream()
                            .allMatch(
                                    s ->
                                            s.group.hasBeenReady()
                                                    || isMoving(s)
                                                    || exemptions.covers(s))) {
                ready.complete(null);
            }
        }
        settling.removeIf(CompletableFuture::isDone);
        if (!settling.isEmpty()) {
            // A waiter that arrives after this point may need a later state.
            List<CompletableFuture<ShardStatus>> waiters = List.copyOf(settling);
            ShardStatus status = status();
            if (status.isSettled()) {
                waiters.forEach(waiter -> waiter.complete(status));
            }
        }
    }

    private static boolean isMoving(LocalShard local) {
        return local.leaving || local.awaitsVote();
    }

    CompletableFuture<Void> awaitReady() {
        return loop.managed().expose(ready);
    }

    CompletableFuture<ShardStatus> awaitSettled() {
        CompletableFuture<ShardStatus> waiter = new ManagedFuture<>();
        settling.add(waiter);
        if (stopped) {
            stop();
        }
        loop.wake();
        CompletableFuture<ShardStatus> exposed = loop.managed().expose(waiter);
        var unused = exposed.whenComplete((status, cause) -> waiter.cancel(false));
        return exposed;
    }

    HostLists hostLists() {
        return hostLists;
    }

    ShardStatus status() {
        return new StatusView(settings, directory, hosts()).status();
    }

    List<ShardStatus.Copy> copies() {
        return new StatusView(settings, directory, hosts()).copies();
    }

    /** Throws if calls by key cannot succeed on this host. */
    void checkUsable() {
        String problem = refusal;
        if (problem != null) {
            throw new NotDone(NotDone.Reason.REFUSED, problem);
        }
    }

    private List<HostFinding> findings() {
        String problem = refusal;
        if (problem != null) {
            return List.of(
                    HostFinding.critical(
                            StatusView.CHECK, problem, "Correct the settings, and restart."));
        }
        List<HostFinding> findings = new ArrayList<>();
        shards.failures().stream()
                .limit(1)
                .map(
                        failure ->
                                HostFinding.critical(
                                        StatusView.CHECK,
                                        failure,
                                        "Remove the cause. The host keeps trying."))
                .forEach(findings::add);
        DirectoryState state = directory.state();
        if (state != null) {
            addWarnings(state, findings);
        }
        findings.addAll(new StatusView(settings, directory, hosts()).findings(self));
        return findings;
    }

    private void addWarnings(DirectoryState state, List<HostFinding> findings) {
        List<String> strays = shards.strays(state);
        if (!strays.isEmpty()) {
            findings.add(
                    HostFinding.warning(
                            StatusView.CHECK,
                            "%s has the stores of %d shards without their logs, such as %s"
                                    .formatted(self, strays.size(), strays.get(0)),
                            "Delete them if the shards are healthy, and no other host uses them."));
        }
        if (host.peers().size() == 1
                && state.layout().hosts().stream().anyMatch(each -> !each.node().equals(self))) {
            findings.add(
                    HostFinding.warning(
                            StatusView.CHECK,
                            "%s has no other peer, so after losing its disk it would create '%s' again, empty"
                                    .formatted(self, names.set()),
                            "Add the set's other hosts to its peers."));
        }
    }

    /**
     * Returns why the host is not ready, or null. A rolling restart must not continue past a host
     * that lacks a replica that counts.
     */
    @Override
    public @Nullable String notReady() {
        if (api == null || refusal != null) {
            return api == null ? "shard set '" + names.set() + "' has not started" : refusal;
        }
        DirectoryState state = directory.isCurrent() ? directory.state() : null;
        for (int shard = 0;
                state != null && shard < Math.min(state.count(), names.count());
                shard++) {
            if (state.report(shard) != null
                    && state.voters(shard).contains(self)
                    && state.wanted(shard).contains(self)
                    && shards.get(shard) == null) {
                return "group " + names.group(shard) + " counts on this host, but is not open";
            }
        }
        return null;
    }

    @Override
    public boolean isOptional(String group) {
        return api != null && exemptions.covers(group);
    }

    @Override
    public void changed() {
        if (api != null) {
            loop.changed();
        }
    }

    @Override
    public void stop() {
        stopped = true;
        if (api != null) {
            loop.stop();
            hostLists.stop();
        }
        NotDone closed = new NotDone(NotDone.Reason.CLOSED, "this host is closed");
        ready.completeExceptionally(closed);
        settling.forEach(waiter -> waiter.completeExceptionally(closed));
    }

    @Override
    public void close() {
        shards.all().forEach(LocalShard::closeMachineWhenIdle);
    }
}
