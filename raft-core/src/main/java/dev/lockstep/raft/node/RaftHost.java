package dev.lockstep.raft.node;

import dev.lockstep.raft.model.ClusterId;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.OutcomeUnknown;
import dev.lockstep.raft.model.PeerAddress;
import dev.lockstep.raft.model.StorageException;
import dev.lockstep.raft.runtime.ExtensionShutdown;
import dev.lockstep.raft.runtime.HostRuntime;
import dev.lockstep.raft.runtime.group.GroupHandle;
import dev.lockstep.raft.runtime.opening.HostGroups;
import dev.lockstep.raft.spi.EventLoop;
import dev.lockstep.raft.spi.PeerResolver;
import dev.lockstep.raft.spi.Peers;
import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.spi.Storage;
import dev.lockstep.raft.spi.StoredReplica;
import dev.lockstep.raft.spi.Transport;
import dev.lockstep.raft.spi.Workers;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * One node of a cluster: a transport, a log, and the local replicas of any number of Raft groups.
 * Create a host with {@link #builder}, then {@link #open(String, StateMachine) open} its groups.
 *
 * <pre>{@code
 * RaftHost host = RaftHost.builder()
 *         .cluster("orders").node("n1").peers("n1=a:7100", "n2=b:7100", "n3=c:7100")
 *         .storage(storage).transport(transport).start();
 * RaftGroup group = host.open("orders", new OrdersMachine());
 * }</pre>
 *
 * <p>{@link HostOperations} has the methods that monitor and operate it. This class is thread-safe.
 */
public final class RaftHost extends HostOperations implements AutoCloseable {
    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(20);
    private final ExtensionShutdown shutdown = new ExtensionShutdown();

    RaftHost(HostRuntime runtime, Workers workers, List<HostExtension> extensions) {
        super(runtime, workers, extensions);
    }

    /** Returns a new builder. */
    public static Builder builder() {
        return new Builder();
    }

    /** Returns the version of this library, such as {@code 1.2.0}. */
    public static String libraryVersion() {
        // Not from the manifest, which the module path ignores and a shaded jar replaces.
        // LibraryVersionTest compares this with the build's version.
        return "0.12.0-SNAPSHOT";
    }

    /**
     * Opens this host's replica of a group. A new group is bootstrapped with all of this host's
     * peers as its initial voters, and waits until all of them have opened it. After that, it needs
     * only a majority. All hosts must have the same peers; if they do not, use {@link #open(String,
     * List, StateMachine)} or {@link HostSettings#sharedMembership}.
     *
     * <p>{@link HostSettings#founders} names other initial voters. A host that is no member of an
     * existing group receives no entries until {@link RaftGroup#changeMembers} adds it. With {@link
     * HostSettings#join}, or by calling {@link #join} instead, it requests that itself.
     *
     * @param group the group's name, the same on every host
     * @param machine a state machine in its initial state, used by this replica only. Its state is
     *     rebuilt from the latest snapshot and the log; a {@link
     *     dev.lockstep.raft.spi.DurableStateMachine} resumes from its own store
     * @return the group, immediately; requests wait until the replica has recovered
     * @throws IllegalStateException if the group is already open, is still closing (see {@link
     *     RaftGroup#stopped}), or this host is closed
     */
    public RaftGroup open(String group, StateMachine machine) {
        return runtime.failStop().call(() -> groupOf(ownGroups().open(GroupId.of(group), machine)));
    }

    /**
     * Opens this host's replica of a group with an explicit list of initial voters. If this host is
     * not among them, its replica has no vote, log or leader until {@link RaftGroup#changeMembers}
     * adds it. {@link #join} requests that automatically.
     *
     * <p>The group is bootstrapped once all initial voters are present and all other peers have
     * confirmed that they hold no data for it, because the group could still exist after its
     * initial voters lost their directories. An unreachable peer delays a sole initial voter until
     * that peer responds, and several initial voters for about two election timeouts.
     *
     * <p>Only listed peers are asked. After other nodes have joined a group that one node
     * bootstrapped alone, add them to that node's peers or switch that node to {@link #join}.
     *
     * @param group the group's name, the same on every host
     * @param initialVoters the nodes that bootstrap the group, the same on each of them; on a host
     *     added later, the nodes from which to learn about the group
     * @param machine a state machine in its initial state, used by this replica only
     * @return the group, immediately
     * @throws IllegalArgumentException if the group is not stored here, and {@code initialVoters}
     *     contains no known node, or both this host and an unknown one. A node is known if it is a
     *     peer, has joined the cluster, or has an address in the {@link PeerResolver}, which this
     *     method may call
     * @throws IllegalStateException if the group is already open or this host is closed
     */
    public RaftGroup open(String group, List<NodeId> initialVoters, StateMachine machine) {
        return runtime.failStop()
                .call(() -> groupOf(ownGroups().open(GroupId.of(group), initialVoters, machine)));
    }

    /**
     * Opens this host's replica of an existing group and asks to become a voter. This is the only
     * call that a new host with an empty directory needs. The replica starts as a learner and is
     * promoted when it has caught up; see {@link RaftGroup#awaitVoter}. On later starts, the same
     * call simply opens the replica.
     *
     * <p>This method never bootstraps a group, except on a voter with {@link
     * HostSettings#sharedMembership}. It never replaces a member: use {@link
     * RaftGroup#changeMembers} to replace a node that lost its directory. A removed node that calls
     * this method joins again. A {@linkplain AutopilotOptions#withStandbys listed standby} stays a
     * learner.
     *
     * @param group the group's name
     * @param machine a state machine in its initial state, used by this replica only
     * @return the group, immediately; requests wait until the replica knows a leader
     * @throws IllegalArgumentException if this host has no other peers; see {@link
     *     #openWithoutBootstrap}
     * @throws IllegalStateException if the group is already open or this host is closed
     */
    public RaftGroup join(String group, StateMachine machine) {
        return runtime.failStop().call(() -> groupOf(ownGroups().join(GroupId.of(group), machine)));
    }

    /**
     * Opens this host's replica of a group, and never bootstraps the group. A new replica is empty,
     * and waits until {@link RaftGroup#changeMembers} adds it. This host need not know the members,
     * or list any peer. On later starts, the same call simply opens the replica.
     *
     * <p>With {@link HostSettings#sharedMembership}, the group's voters count as the cluster's.
     * Once this host is among them, it must open new groups with {@link #open(String,
     * StateMachine)}.
     *
     * @param group the group's name
     * @param machine a state machine in its initial state, used by this replica only
     * @return the group, immediately; requests wait until the replica knows a leader
     * @throws IllegalStateException if the group is already open or this host is closed
     */
    public RaftGroup openWithoutBootstrap(String group, StateMachine machine) {
        GroupId id = GroupId.of(group);
        return runtime.failStop()
                .call(() -> groupOf(ownGroups().openWithoutBootstrap(id, machine)));
    }

    /**
     * Opens this host's replica of a group as a witness. A witness votes and stores log positions,
     * but no commands or state, so it needs little disk space and no state machine. It never
     * becomes leader. It forwards proposals like any follower; reads fail with reason {@code
     * WITNESS}. Whether a replica is a witness is fixed when it is first opened.
     *
     * @param group the group's name, the same on every host
     * @return the group, immediately
     * @throws IllegalStateException if the group is already open or this host is closed
     */
    public RaftGroup openWitness(String group) {
        return runtime.failStop().call(() -> groupOf(ownGroups().openWitness(GroupId.of(group))));
    }

    /**
     * Opens a {@linkplain #openWitness(String) witness} of a group with an explicit list of initial
     * voters.
     *
     * @param group the group's name, the same on every host
     * @param initialVoters as for {@link #open(String, List, StateMachine)}; fewer than half may be
     *     witnesses
     * @return the group, immediately
     * @throws IllegalArgumentException if {@code initialVoters} contains no peer, or contains both
     *     this host and a node that is not a peer
     * @throws IllegalStateException if the group is already open or this host is closed
     */
    public RaftGroup openWitness(String group, List<NodeId> initialVoters) {
        return runtime.failStop()
                .call(() -> groupOf(ownGroups().openWitness(GroupId.of(group), initialVoters)));
    }

    /** Returns the groups that are open or opening on this host, in no particular order. */
    public List<RaftGroup> groups() {
        List<RaftGroup> open = new ArrayList<>();
        runtime.inspector().groups().forEach(handle -> open.add(groupOf(handle)));
        return open;
    }

    /** Returns the named group, or {@code null} if it is not open or opening on this host. */
    public @Nullable RaftGroup group(String name) {
        GroupHandle handle = runtime.groups().group(GroupId.of(name));
        return handle == null ? null : groupOf(handle);
    }

    /**
     * Returns the replicas that this host stores but has not opened, sorted by group. Their entries
     * and snapshots stay on disk until the group is opened or {@linkplain #remove removed}.
     */
    public List<StoredReplica> unopened() {
        return runtime.groups().unopened();
    }

    /**
     * Deletes the log and snapshots of this host's replica of a group. The application must delete
     * any files of the state machine itself.
     *
     * <p>Opening the group again creates a new replica, which must join as on a new host and never
     * bootstraps a group of that name.
     *
     * @param group the name of a group that is closed or closing on this host
     * @return a future that completes when the removal is durable, or immediately if nothing is
     *     stored. It fails with {@link NotDone} if the group is open or the replica's log lists it
     *     as a member, and with {@link OutcomeUnknown} if the disk is full or has failed
     */
    public CompletableFuture<Void> remove(String group) {
        return call(() -> runtime.groups().remove(GroupId.of(group), false));
    }

    /**
     * Deletes a replica like {@link #remove}, even if it is still a member. Use this method to
     * delete a group on all of its hosts, or a group that has lost its quorum. For a group that
     * keeps running, the effect equals the loss of this disk: one vote and one copy of all
     * acknowledged data.
     */
    public CompletableFuture<Void> removeThoughMember(String group) {
        return call(() -> runtime.groups().remove(GroupId.of(group), true));
    }

    /**
     * Deletes the replica of an open group, and rebuilds it from its peers under a new incarnation,
     * which asks the leader to replace the old one. The {@link RaftGroup}, its listeners and its
     * state machine stay in use. Prefer {@code lockstep reset}, which supplies the check.
     *
     * @param check confirms that a healthy quorum of other voters holds the leader's whole log, and
     *     that none of them is being reset. The replica receives no messages until its result
     *     completes, and continues unchanged if that fails. It must not block
     * @return a future that completes when the empty replica has opened; use {@link
     *     RaftGroup#awaitReady} to wait for its state. It fails with the check's error, with {@link
     *     NotDone} if the replica leads or is not open, and with {@link OutcomeUnknown} if the
     *     reset was interrupted
     */
    public CompletableFuture<Void> reset(
            String group, Supplier<? extends CompletionStage<?>> check) {
        Objects.requireNonNull(check, "check");
        return call(() -> runtime.groups().reset(GroupId.of(group), check));
    }

    /**
     * Attaches a manager of groups, which stops and closes with this host.
     *
     * @param name identifies the manager, and is part of its thread's name
     * @throws IllegalStateException if the name is in use, this host is closed, or the cluster has
     *     {@linkplain HostSettings#witnesses listed witnesses}, which take part in every group
     */
    public ManagedGroups manage(String name, GroupManager manager) {
        if (!runtime.witnesses().listed().isEmpty()) {
            throw new IllegalStateException(
                    name
                            + " was not started: it chooses the members of its groups, but the"
                            + " listed witnesses "
                            + runtime.witnesses().listed()
                            + " take part in every group. Use a cluster without listed witnesses");
        }
        synchronized (shutdown) {
            if (shutdown.hasBegun() || managers.containsKey(name)) {
                throw new IllegalStateException(
                        shutdown.hasBegun()
                                ? "this host is closed"
                                : name + " already runs on this host");
            }
            EventLoop loop = runtime.failStop().observe(workers.loop(name));
            shutdown.add(loop::close, manager::close);
            shutdown.add(manager::stop, () -> {});
            managers.put(name, manager);
            ManagedGroups managed = new ManagedGroups(this, loop, manager);
            runtime.attributes().watch(managed::tellManager);
            return managed;
        }
    }

    /**
     * Calls {@link #close(Duration)} with a timeout of 20 seconds. Lockstep installs no shutdown
     * hook, so call this method from your own to shut down cleanly on a signal.
     */
    @Override
    public void close() throws IOException {
        close(CLOSE_TIMEOUT);
    }

    /**
     * Closes every group as {@link RaftGroup#close} does, then the transport and the log.
     * Acknowledged data remains durable, and every outstanding future completes or fails.
     *
     * <p>This method blocks until the host has stopped, unless it is called from one of the host's
     * callbacks or state machines, where waiting would deadlock. Further calls wait for the same
     * shutdown.
     *
     * @param timeout the maximum wait; half of it is allowed for leadership transfers, accepted
     *     requests and the hashes of the last writes
     * @throws IOException if the log cannot be closed or the timeout expires. On a timeout, the
     *     message gives the blocked thread and its stack, and says whether the directory was
     *     released. Shutdown finishes when that thread resumes
     */
    public void close(Duration timeout) throws IOException {
        shutdown.close(runtime, timeout);
    }

    RaftGroup groupOf(GroupHandle handle) {
        return workers.decorate(
                RaftGroup.class, new OpenGroup(handle, runtime.identity(), runtime.attributes()));
    }

    /** Returns the groups for the application to open, which it may not on a listed witness. */
    HostGroups ownGroups() {
        if (runtime.witnesses().isWitness()) {
            throw new IllegalStateException(
                    identity().node()
                            + " is listed in witnesses, so it runs no state machine and opens the"
                            + " other hosts' groups by itself. Open no group on this host");
        }
        return runtime.groups();
    }

    /**
     * Configures and starts a host. The cluster, node, peers, storage and transport are required;
     * {@link HostSettings} has the optional settings. Builders are not thread-safe.
     */
    public static final class Builder extends HostSettings {
        private @Nullable ClusterId cluster;
        private @Nullable NodeId node;
        private Peers peers = Peers.at(List.of());
        private @Nullable Storage storage;
        private @Nullable Transport transport;

        private Builder() {}

        @Override
        Builder self() {
            return this;
        }

        /**
         * Sets the cluster's name, which must be the same on every host. Required.
         *
         * @throws IllegalArgumentException if the name is not a valid {@link ClusterId}
         */
        public Builder cluster(String id) {
            cluster = new ClusterId(id);
            return this;
        }

        /**
         * Sets this host's name, which must be unique in the cluster. Required.
         *
         * @throws IllegalArgumentException if the name is not a valid {@link NodeId}
         */
        public Builder node(String id) {
            node = NodeId.of(id);
            return this;
        }

        /**
         * Sets the addresses of the cluster's hosts, including this one. Host names are resolved
         * again for each connection. One of the {@code peers} methods is required.
         *
         * <p>Hosts added later need not be listed: they list the existing hosts and become known
         * when they connect. However, a host that lost its directory must list other hosts, or it
         * may bootstrap its groups again.
         *
         * @param addresses each {@code node=host:port}, or a comma-separated list of them
         * @throws IllegalArgumentException if an address is malformed or a node is listed twice
         */
        public Builder peers(String... addresses) {
            return peers(
                    Arrays.stream(addresses)
                            .flatMap(list -> PeerAddress.parseList(list).stream())
                            .toList());
        }

        /** Sets the peers from parsed addresses. See {@link #peers(String...)}. */
        public Builder peers(List<PeerAddress> addresses) {
            peers = Peers.at(addresses);
            return this;
        }

        /**
         * Sets the cluster's hosts, with addresses that are looked up dynamically.
         *
         * @param resolver returns each node's current address. This host listens on its own
         *     resolved address unless the transport has a bind address
         * @param nodes the node IDs, including this host's
         */
        public Builder peers(PeerResolver resolver, String... nodes) {
            peers = new Peers(Arrays.stream(nodes).map(NodeId::of).toList(), resolver);
            return this;
        }

        /**
         * Sets the storage for the log and snapshots, which the host opens and closes. Required.
         */
        public Builder storage(Storage storage) {
            this.storage = storage;
            return this;
        }

        /** Sets the transport. The host starts and closes it, so it cannot be shared. Required. */
        public Builder transport(Transport transport) {
            this.transport = transport;
            return this;
        }

        /**
         * Opens the storage and starts the transport.
         *
         * @return the running host, which the caller must close
         * @throws IllegalArgumentException if a setting is missing or settings conflict; the
         *     storage has not been touched
         * @throws StorageException if the storage is unusable; its fault gives the reason
         * @throws IOException if the storage cannot be read or written, or the address cannot be
         *     bound
         */
        public RaftHost start() throws IOException {
            RaftHost host =
                    new HostStartup(
                                    require("cluster", cluster),
                                    require("node", node),
                                    peers,
                                    require("storage", storage),
                                    require("transport", transport),
                                    this)
                            .start();
            try {
                for (HostExtension extension : host.extensions) {
                    host.shutdown.add(extension::stop, extension::close);
                    extension.start(host);
                }
                host.runtime.witnesses().start();
            } catch (IOException | RuntimeException | Error e) {
                try (host) {
                    throw e;
                }
            }
            return host;
        }

        private static <T> T require(String setting, @Nullable T value) {
            if (value == null) {
                throw new IllegalArgumentException(
                        "RaftHost needs a " + setting + "; set it on the builder");
            }
            return value;
        }
    }
}
