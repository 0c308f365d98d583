package dev.lockstep.raft.node;

import dev.lockstep.raft.model.ClusterId;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.LeaderBalance;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.OutcomeUnknown;
import dev.lockstep.raft.model.PeerAddress;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.model.StorageException;
import dev.lockstep.raft.runtime.GroupHandle;
import dev.lockstep.raft.runtime.GroupOptions;
import dev.lockstep.raft.runtime.HostRuntime;
import dev.lockstep.raft.runtime.Threads;
import dev.lockstep.raft.spi.Clock;
import dev.lockstep.raft.spi.HostIdentity;
import dev.lockstep.raft.spi.LogStore;
import dev.lockstep.raft.spi.PeerResolver;
import dev.lockstep.raft.spi.Peers;
import dev.lockstep.raft.spi.RaftListener;
import dev.lockstep.raft.spi.RaftMetrics;
import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.spi.Storage;
import dev.lockstep.raft.spi.StoredReplica;
import dev.lockstep.raft.spi.Transport;
import dev.lockstep.raft.spi.Workers;
import java.io.IOException;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * One process's part in a cluster: a transport, a log and the replicas of any number of groups.
 * Made by {@link #builder}; every method may be called by any thread.
 */
public final class RaftHost implements AutoCloseable {
    private static final long MOST_UNAPPLIED = 10_000;
    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(20);

    private final HostRuntime runtime;

    private RaftHost(HostRuntime runtime) {
        this.runtime = runtime;
    }

    public static Builder builder() {
        return new Builder();
    }

    /** Who this host is, in this boot. */
    public HostIdentity identity() {
        return runtime.identity();
    }

    /** What is open on this host, or being opened, in no order. */
    public List<RaftGroup> groups() {
        List<RaftGroup> open = new ArrayList<>();
        runtime.insight().groups().forEach(handle -> open.add(groupOf(handle)));
        return open;
    }

    /** The group of that name, if it is open on this host, or being opened; else null. */
    public @Nullable RaftGroup group(String name) {
        GroupHandle handle = runtime.groups().group(GroupId.of(name));
        return handle == null ? null : groupOf(handle);
    }

    private RaftGroup groupOf(GroupHandle handle) {
        return new OpenGroup(handle, runtime.identity());
    }

    /** What this host does right now. Waits for nothing; it looks at every group. */
    public HostStatus status() {
        return HostStatus.of(runtime.identity(), runtime.insight());
    }

    /**
     * Whether this host lives, and whether it should be sent work; the same as {@link
     * #health(long)} with 10,000 entries.
     */
    public HostHealth health() {
        return health(MOST_UNAPPLIED);
    }

    /**
     * Whether this host lives, and whether it should be sent work. Waits for nothing. It is ready
     * when all its groups are, which is what a rolling restart has to wait for; so, too, while it
     * has none: answer probes once they are open.
     *
     * @param mostUnapplied a replica that has more committed entries to apply isn't ready
     */
    public HostHealth health(long mostUnapplied) {
        return health(mostUnapplied, group -> true);
    }

    /**
     * The same as far as some groups go. A load balancer that asked for all would take every host
     * out of service when a single group has stopped, as one whose state machine throws does on all
     * hosts.
     *
     * @param needed tells by its name whether a group must be ready
     */
    public HostHealth health(long mostUnapplied, Predicate<String> needed) {
        return HostHealth.of(
                runtime.insight().health(mostUnapplied, group -> needed.test(group.name())));
    }

    /**
     * Opens this host's replica of a group. At its first opening anywhere the group is founded by
     * all peers of this host, so it waits for all of them; later it runs whenever a majority does.
     * All hosts that open a new group by this method must have the same peers; where they don't,
     * name the founders.
     *
     * <p>On a host that comes to the group later use {@link #join}. Opened by this method its
     * replica gets no log and hears of no leader, for which {@link RaftGroup#awaitLeader} waits,
     * until {@link RaftGroup#changeMembers} adds it.
     *
     * @param group the same name on every host
     * @param machine this replica's own, in its initial state; every command of the log is applied
     *     to it. A {@link dev.lockstep.raft.spi.DurableStateMachine} goes on where its store ends
     * @return at once; what is asked of it waits until the replica is recovered
     * @throws IllegalStateException when the group is open here already, or was closed and hasn't
     *     ended yet, which {@link RaftGroup#stopped} tells; or this host is closed
     */
    public RaftGroup open(String group, StateMachine machine) {
        return groupOf(runtime.groups().open(GroupId.of(group), machine));
    }

    /**
     * Opens this host's replica of a group that not all peers found, or whose founders this host
     * isn't one of. On a host that is no founder it has no vote, no log and no leader until {@link
     * RaftGroup#changeMembers} makes it a member, which {@link #join} does by itself.
     *
     * <p>The group is founded once all founders are there, and all other peers have said that they
     * hold nothing of it: it might live on, though its founders have lost their directories. So a
     * peer that isn't there yet holds up a sole founder until it comes, and several for about two
     * election timeouts; one that this host isn't told of isn't asked. Where others have joined a
     * group that one node founded alone, name them among that one's peers, or have it use {@link
     * #join} from then on.
     *
     * @param founders the nodes that found the group, the same on each of them; on a host that
     *     comes later, nodes to learn of the group from. All are among the peers
     * @throws IllegalArgumentException when a founder isn't among the peers, or there is none
     * @throws IllegalStateException when the group is open here already, or this host is closed
     */
    public RaftGroup open(String group, List<NodeId> founders, StateMachine machine) {
        return groupOf(runtime.groups().open(GroupId.of(group), founders, machine));
    }

    /**
     * Opens this host's replica of a group that others have founded, and has it become a voter: all
     * that a new host does, which begins with an empty directory. It follows first, and votes once
     * it has caught up, which {@link RaftGroup#awaitVoter} waits for. At later starts the same call
     * does no more than open the replica.
     *
     * <p>It never founds a group, and never takes the place of a member: a node whose directory was
     * lost is replaced by {@link RaftGroup#changeMembers}. A node that was removed joins again by
     * this call.
     *
     * @return at once; what is asked of it waits until the replica has heard of a leader
     * @throws IllegalArgumentException when this host has no other peers
     * @throws IllegalStateException when the group is open here already, or this host is closed
     */
    public RaftGroup join(String group, StateMachine machine) {
        return groupOf(runtime.groups().join(GroupId.of(group), machine));
    }

    /**
     * Opens this host's replica of a group as a witness: it votes and keeps the positions of the
     * log, but no commands and no state, so it needs little room, and no state machine. It never
     * leads. Proposals are forwarded as on any follower; reads fail with reason {@code WITNESS}. A
     * replica is a witness or not from its first opening on.
     *
     * @throws IllegalStateException when the group is open here already, or this host is closed
     */
    public RaftGroup openWitness(String group) {
        return groupOf(runtime.groups().openWitness(GroupId.of(group)));
    }

    /**
     * Opens a witness of a group that not all peers found, or whose founders this host isn't one
     * of.
     *
     * @param founders as in {@link #open(String, List, StateMachine)}; fewer of them may be
     *     witnesses than not
     * @throws IllegalArgumentException when a founder isn't among the peers, or there is none
     * @throws IllegalStateException when the group is open here already, or this host is closed
     */
    public RaftGroup openWitness(String group, List<NodeId> founders) {
        return groupOf(runtime.groups().openWitness(GroupId.of(group), founders));
    }

    /**
     * Hands over leaderships until this host leads no more than its even share: after a rolling
     * restart the last host leads nothing, and the others too much. They go to voters that lead
     * less, keep up with the group, are in good health and have the same {@code electionPriority};
     * a group whose members are being changed stays where it is. A few dozen change their leaders
     * at a time, each as by {@link RaftGroup#transferLeadership}.
     *
     * <p>Call it on every host, at once or one after the other, and again as often as you like.
     * Hosts needn't agree: each that votes in a group knows who leads it, so all voters of the same
     * groups come to the same shares, and to the same pairs of who gives and who takes. Where the
     * numbers are even nothing moves.
     *
     * @return completes when it is done, half an election timeout later at the earliest, with what
     *     moved and what didn't; each few dozen groups take as long as a transfer may. Fails with
     *     {@link NotDone} when this host is closed
     */
    public CompletableFuture<LeaderBalance> balanceLeaders() {
        return runtime.balanceLeaders();
    }

    /**
     * What this host's log keeps of groups that aren't open here, by group. It stays there, with
     * the group's snapshots, until the group is opened, or removed.
     */
    public List<StoredReplica> unopened() {
        return runtime.groups().unopened();
    }

    /**
     * Forgets this host's replica of a group: its part of the log, and its snapshots. Its state
     * machine's own files are the application's to delete.
     *
     * <p>Where the group is opened here again, that is another replica, which joins the group as a
     * new host's would and never founds one of that name.
     *
     * @param group closed here, or being closed
     * @return completes when that is durable, at once where nothing is kept; fails with {@link
     *     NotDone} when the group is open here, or the replica is a member of it as far as its log
     *     says; with {@link OutcomeUnknown} when the disk failed or has no room
     */
    public CompletableFuture<Void> remove(String group) {
        return runtime.groups().remove(GroupId.of(group), false);
    }

    /**
     * As {@link #remove}, though the replica is a member of its group: to delete a group on all its
     * hosts, or one that has no majority any more. If the group lives on, this costs it what the
     * loss of this disk would: the vote, and a copy of all that was acknowledged.
     */
    public CompletableFuture<Void> removeThoughMember(String group) {
        return runtime.groups().remove(GroupId.of(group), true);
    }

    /**
     * The same as {@link #close(Duration)} with 20 seconds. Call it from a shutdown hook: nothing
     * else does when a signal ends the process.
     */
    @Override
    public void close() throws IOException {
        close(CLOSE_TIMEOUT);
    }

    /**
     * Closes every group as {@link RaftGroup#close} does, then the connections and the log, and
     * waits for it: only not when it is called where a future of this host completes or a state
     * machine runs, which would wait for itself. What was acknowledged is durable, and every future
     * ends. Whoever closes it again waits for the same end.
     *
     * @param atMost half of it is for leaderships to be handed over and what was accepted to end
     * @throws IOException when the log's files could not be closed, or the host has not ended in
     *     that time: the message names the thread that is stuck, with its stack, and says whether
     *     the directory is free. The rest ends when that thread goes on
     */
    public void close(Duration atMost) throws IOException {
        runtime.close(atMost);
    }

    /**
     * Collects what a host is made of. Cluster, node, peers, storage and transport must be given.
     */
    public static final class Builder {
        private @Nullable ClusterId cluster;
        private @Nullable NodeId node;
        private Peers peers = Peers.at(List.of());
        private @Nullable Storage storage;
        private @Nullable Transport transport;
        private RaftOptions options = RaftOptions.defaults();
        private final Map<GroupId, RaftOptions> groupOptions = new TreeMap<>();
        private Function<String, @Nullable RaftOptions> optionsLookup = group -> null;
        private RaftListener listener = new RaftListener() {};
        private RaftMetrics metrics = RaftMetrics.NONE;
        private Clock clock = Clock.SYSTEM;
        private @Nullable Workers workers;
        private @Nullable Executor callbacks;
        private @Nullable Long seed;
        private int coreThreads = Runtime.getRuntime().availableProcessors();
        private int applyThreads = Math.max(2, Runtime.getRuntime().availableProcessors());

        private static final Duration LEAST_STALL = Duration.ofMillis(10);
        private Duration stallTimeout = Duration.ofSeconds(1);

        private Builder() {}

        /** The cluster's name, the same on every host. */
        public Builder cluster(String id) {
            cluster = new ClusterId(id);
            return this;
        }

        /** This host's name in the cluster. */
        public Builder node(String id) {
            node = NodeId.of(id);
            return this;
        }

        /**
         * Where the cluster's hosts are reached, this one included, each as {@code node=host:port}.
         * One argument may list several, separated by commas. Names are looked up anew at each
         * connection. Hosts that are added to the cluster later needn't be here: they name the
         * present ones, and are known once they have come. But a host whose directory was lost must
         * be told of others, or it may take its groups for new.
         */
        public Builder peers(String... addresses) {
            return peers(
                    Arrays.stream(addresses)
                            .flatMap(list -> PeerAddress.parseList(list).stream())
                            .toList());
        }

        /** The same, as values. */
        public Builder peers(List<PeerAddress> addresses) {
            peers = Peers.at(addresses);
            return this;
        }

        /**
         * The cluster's hosts, this one included, where their addresses change.
         *
         * @param resolver says where each is now; also where this one listens, unless the transport
         *     has an address of its own for that
         */
        public Builder peers(PeerResolver resolver, String... nodes) {
            peers = new Peers(Arrays.stream(nodes).map(NodeId::of).toList(), resolver);
            return this;
        }

        public Builder storage(Storage place) {
            storage = place;
            return this;
        }

        /** Used by this host alone, and closed with it. */
        public Builder transport(Transport carrier) {
            transport = carrier;
            return this;
        }

        /** Limits and times; {@link RaftOptions#defaults} unless given. */
        public Builder options(RaftOptions limits) {
            options = limits;
            return this;
        }

        /**
         * Sets the options of one group, in place of the host's {@link #options}. Derive them from
         * the host's using {@link RaftOptions#with}.
         *
         * <p>{@link #start} rejects them if {@code hostCacheBytes} or {@code hostPendingBytes}
         * differs from the host's, if {@code sleepAfter} is set and {@code electionTimeout} differs
         * from the host's, or if messages would be too large for the transport.
         */
        public Builder groupOptions(String group, RaftOptions options) {
            groupOptions.put(GroupId.of(group), Objects.requireNonNull(options, "options"));
            return this;
        }

        /**
         * Sets the options of groups whose names are not known in advance. Options set by {@link
         * #groupOptions(String, RaftOptions)} take precedence, and the same rules apply: opening a
         * group that breaks one throws {@link IllegalArgumentException}.
         *
         * @param lookup called with the group's name by the thread that opens it; returns {@code
         *     null} for the host's options
         */
        public Builder groupOptions(Function<String, @Nullable RaftOptions> lookup) {
            optionsLookup = Objects.requireNonNull(lookup, "lookup");
            return this;
        }

        public Builder listener(RaftListener hearing) {
            listener = hearing;
            return this;
        }

        /**
         * Who hears how long things take. Without, nothing is measured, and no clock read for it.
         */
        public Builder metrics(RaftMetrics hearing) {
            metrics = hearing;
            return this;
        }

        /**
         * Where futures complete, and what depends on them runs. Unless given, that is the thread
         * of the state machine or another of the host, as {@link RaftGroup} says, and what blocks
         * there stalls the replica, or all futures of the host: give an executor for anything that
         * waits. What it refuses runs on one thread of the host, one after the other.
         */
        public Builder callbacks(Executor executor) {
            callbacks = executor;
            return this;
        }

        /**
         * How many threads run the protocol; a group stays on one. The first is the transport's
         * own, where that lends it, so that a single group needs no hand-off. One per processor
         * unless given.
         */
        public Builder coreThreads(int threads) {
            if (threads < 1) {
                throw new IllegalArgumentException("coreThreads must be at least 1: " + threads);
            }
            coreThreads = threads;
            return this;
        }

        /**
         * How many threads run state machines; a group stays on one. At least 2 and one per
         * processor unless given.
         */
        public Builder applyThreads(int threads) {
            if (threads < 1) {
                throw new IllegalArgumentException("applyThreads must be at least 1: " + threads);
            }
            applyThreads = threads;
            return this;
        }

        /**
         * A loop of this host that hasn't turned for that long is blocked: {@link
         * RaftListener#loopStalled} tells by what, and {@link RaftHost#health} counts it. One
         * second unless given.
         */
        public Builder stallTimeout(Duration timeout) {
            if (timeout.compareTo(LEAST_STALL) < 0) {
                throw new IllegalArgumentException(
                        "stallTimeout must be at least " + LEAST_STALL + ": " + timeout);
            }
            stallTimeout = timeout;
            return this;
        }

        /** For tests and simulation. */
        public Builder clock(Clock time) {
            clock = time;
            return this;
        }

        /** For tests and simulation: where loops come from. Threads of this host unless given. */
        public Builder workers(Workers source) {
            workers = source;
            return this;
        }

        /**
         * For tests and simulation: the seed of election timeouts and drawn ids. Drawn securely
         * unless given.
         */
        public Builder seed(long value) {
            seed = value;
            return this;
        }

        /**
         * Opens the storage, then starts the transport.
         *
         * @throws IllegalArgumentException when something is missing or contradictory; nothing was
         *     touched
         * @throws StorageException when the storage can't be used, with a named fault
         * @throws IOException when it can't be read or written, or the address can't be listened on
         */
        public RaftHost start() throws IOException {
            ClusterId clusterId = need("cluster", cluster);
            NodeId self = need("node", node);
            Storage place = need("storage", storage);
            Transport carrier = need("transport", transport);
            checkPeers(self);
            GroupOptions checked =
                    new GroupOptions(
                            options, groupOptions, optionsLookup, carrier.maxMessageBytes());
            LogStore store = place.open(clusterId, self);
            try {
                return new RaftHost(
                        HostRuntime.start(
                                new HostRuntime.Parts(
                                        store,
                                        carrier,
                                        peers,
                                        checked,
                                        listener,
                                        metrics,
                                        clock,
                                        workers == null ? new Threads(self) : workers,
                                        callbacks,
                                        coreThreads,
                                        applyThreads,
                                        stallTimeout,
                                        seed == null ? new SecureRandom().nextLong() : seed)));
            } catch (IOException | RuntimeException | Error e) { // such as for want of a thread
                try {
                    store.close(); // or no later start in this process would get the directory
                } catch (IOException | RuntimeException failure) {
                    e.addSuppressed(failure);
                }
                throw e;
            }
        }

        private void checkPeers(NodeId self) {
            if (!peers.nodes().contains(self)) {
                throw new IllegalArgumentException(
                        "this node, "
                                + self
                                + ", is not among the peers "
                                + peers.nodes()
                                + "; its own address must be there too");
            }
        }

        private static <T> T need(String what, @Nullable T given) {
            if (given == null) {
                throw new IllegalArgumentException(
                        "RaftHost needs a " + what + "; give it to the builder");
            }
            return given;
        }
    }
}
