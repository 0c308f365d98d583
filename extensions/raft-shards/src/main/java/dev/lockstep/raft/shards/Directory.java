package dev.lockstep.raft.shards;

import dev.lockstep.raft.model.Configuration;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.Membership;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.node.GroupStatus;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * This host's replica of the directory. Every host that runs the set is a member, most as learners,
 * so each finds the layout in its own memory. Only the loop changes it; any thread may look.
 */
final class Directory {
    private static final Logger LOG = LoggerFactory.getLogger(Directory.class);

    private final RaftHost host;
    private final ShardSettings settings;
    private final ControlLoop loop;
    private volatile Replica replica;
    private volatile String creationWaits = "";
    private boolean proposing;
    private boolean reopening;
    private boolean discarding;

    /** Whether this host is a founder whose replica only joins until all peers are connected. */
    private boolean defersBootstrap;

    private record Replica(RaftGroup group, DirectoryMachine machine, Mover mover) {}

    /**
     * Opens the replica. A host that stores a part of the set never bootstraps the directory.
     * Several founders would bootstrap without the other peers, which may have the set.
     */
    Directory(RaftHost host, ShardSettings settings, ControlLoop loop, boolean isStored) {
        this.host = host;
        this.settings = settings;
        this.loop = loop;
        boolean joins = isStored || !settings.mayCreate();
        List<NodeId> founders = settings.initialHosts();
        defersBootstrap =
                !joins
                        && founders.size() > 1
                        && founders.contains(loop.self())
                        && !founders.containsAll(host.peers());
        replica = open(joins || defersBootstrap ? LocalShards.contacts(host) : founders);
    }

    private Replica open(List<NodeId> initialVoters) {
        DirectoryMachine machine = new DirectoryMachine(settings.names().count(), loop::changed);
        RaftGroup group = loop.managed().open(settings.names().directory(), initialVoters, machine);
        return new Replica(group, machine, new Mover(group, loop));
    }

    RaftGroup group() {
        return replica.group();
    }

    /** Returns the last known state, which may be outdated. */
    @Nullable DirectoryState state() {
        return replica.machine().state();
    }

    boolean isCurrent() {
        RaftGroup group = group();
        GroupStatus status = group.status();
        return group.hasBeenReady()
                && status.leader() != null
                && status.role() != Role.HALTED
                && status.fault() == null;
    }

    /** Returns whether the layout is from before a restore, and may name other hosts. */
    boolean isRestored(DirectoryState state) {
        return group().history().filter(state.layout().history()::equals).isEmpty();
    }

    /** Returns what the directory's leader needs to create the set, or an empty string. */
    String creationWaits() {
        return creationWaits;
    }

    CompletableFuture<Payload> propose(Payload command) {
        Replica now = replica;
        return now.machine().propose(now.group(), command);
    }

    /** Proposes a command, unless an earlier one from this method is pending. */
    void submit(Payload command) {
        if (!proposing) {
            proposing = true;
            DirectoryState before = state();
            loop.then(
                    propose(command),
                    () -> proposing = false,
                    result -> {
                        // Until this replica has applied it, a round would repeat the command.
                        if (!Objects.equals(state(), before)) {
                            loop.wake();
                        }
                    },
                    cause -> LOG.debug("{} will be told again", group().id(), cause));
        }
    }

    /** Does the work of the directory's leader, and repairs a start with different peer lists. */
    void advance(HostView hosts) {
        GroupStatus status = group().status();
        Configuration committed = Mover.stable(status);
        DirectoryState state = state();
        if (discarding) {
            return;
        }
        if (LocalShard.isEmptyLeftover(group()) && host.peers().size() > 1) {
            discard();
        } else if (status.role() == Role.HALTED) {
            rejoin(status, hosts);
        } else if (defersBootstrap && group().history().isEmpty()) {
            if (absentPeers(hosts).isEmpty() && hosts.anyWithData() == null) {
                defersBootstrap = false;
                reopen(settings.initialHosts());
            }
        } else if (committed != null && isCurrent() && state == null) {
            create(Nodes.of(committed.membership().voters()), hosts);
        } else if (committed != null && isCurrent() && state != null) {
            MoveRules.Goal goal = goal(state, committed.membership(), hosts);
            MoveRules.Step unused =
                    replica.mover().advance(status.term(), committed, goal, hosts, false);
        }
    }

    /**
     * Reopens an empty directory replica that halted during bootstrap. That happens when two new
     * hosts with different peers meet before either reaches an existing host.
     */
    private void rejoin(GroupStatus status, HostView hosts) {
        Fault fault = status.fault();
        if (!reopening
                && fault != null
                && fault.code() == Fault.Code.FOUNDING_MISMATCH
                && group().history().isEmpty()
                && hosts.anyWithData() != null) {
            reopening = true; // once, because other causes would halt it again
            defersBootstrap = false;
            reopen(LocalShards.contacts(host));
        }
    }

    /** Replaces a replica that waited to join a directory which has since been recovered. */
    private void discard() {
        discarding = true;
        defersBootstrap = false;
        group().close();
        loop.then(
                group().stopped()
                        .thenComposeAsync(
                                none -> host.remove(settings.names().directory()), loop::execute),
                () -> {
                    discarding = false;
                    replica = open(LocalShards.contacts(host));
                },
                none -> LOG.info("{} was empty here, and joins its new history", group().id()),
                cause -> LOG.warn("{} stays halted until this host restarts", group().id(), cause));
    }

    private void reopen(List<NodeId> initialVoters) {
        group().close();
        loop.then(
                group().stopped(),
                () -> {},
                none -> replica = open(initialVoters),
                cause -> LOG.warn("{} did not close", group().id(), cause));
    }

    List<NodeId> absentPeers(HostView hosts) {
        return Nodes.without(host.peers(), hosts.connected());
    }

    /**
     * Proposes the first layout. If all initial hosts have lost their disks, the set may still
     * exist on any other peer, so every peer must be connected and none may know the set.
     */
    private void create(List<NodeId> founders, HostView hosts) {
        List<NodeId> absent = absentPeers(hosts);
        List<NodeId> differing =
                founders.stream().filter(node -> !hasSameSettings(hosts.of(node))).toList();
        if (!absent.isEmpty()) {
            creationWaits = "the peers " + absent + " must be connected";
        } else if (!differing.isEmpty()) {
            creationWaits = differing + " must run it with the same numbers of shards and replicas";
        } else if (hosts.anyWithData() != null) {
            creationWaits = "another host has its data, but this directory is new";
        } else {
            creationWaits = "";
            Layout first =
                    Planner.first(
                            settings.names().count(),
                            settings.replicas(),
                            founders.stream()
                                    .map(node -> Objects.requireNonNull(hosts.describe(node)))
                                    .toList(),
                            group().history().orElseThrow());
            submit(DirectoryFormat.setLayout(first));
        }
    }

    private boolean hasSameSettings(@Nullable Advertisement theirs) {
        return theirs != null && theirs.replicas() == settings.replicas();
    }

    /**
     * Returns the directory's wanted members. An unlisted host stays a learner while it is
     * connected, or a shard has it as a member.
     */
    private MoveRules.Goal goal(DirectoryState state, Membership members, HostView hosts) {
        Set<NodeId> learners = new TreeSet<>(hosts.connected());
        state.layout().hosts().forEach(listed -> learners.add(listed.node()));
        for (int shard = 0; shard < state.count(); shard++) {
            learners.addAll(state.voters(shard));
        }
        return new MoveRules.Goal(-1, state.layout(), wantedVoters(state, members), learners, null);
    }

    List<NodeId> wantedVoters(DirectoryState state, Membership members) {
        return isRestored(state) ? Nodes.of(members.voters()) : state.layout().directoryVoters();
    }
}
