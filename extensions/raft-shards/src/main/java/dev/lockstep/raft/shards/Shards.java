package dev.lockstep.raft.shards;

import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.OutcomeUnknown;
import dev.lockstep.raft.node.GroupClient;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.spi.StateMachine;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A fixed number of Raft groups, called shards, that are spread over a changing list of hosts.
 * Start the set on every host. It stops with its host, and then closes each state machine that is
 * {@link AutoCloseable}. This class is thread-safe.
 *
 * <pre>{@code
 * Shards shards = Shards.builder("accounts", 24)
 *         .machine(group -> new Accounts())
 *         .start(host, client::group);
 * shards.forKey(id).propose(command);
 * shards.setHosts(List.of("n1", "n2", "n3", "n4", "n5", "n6"));
 * }</pre>
 *
 * <p>A further group, the directory, stores where the shards should be. Shards serve without it.
 * The futures of this class complete on the host's threads, which dependent stages must not block.
 */
public final class Shards extends ShardClient {
    private final Controller controller;

    private Shards(
            ShardNames names,
            Controller controller,
            Function<String, ? extends GroupClient> groups) {
        super(names, groups);
        this.controller = controller;
    }

    /**
     * Returns a builder of a set.
     *
     * @param name 1 to 48 characters from {@code A-Z a-z 0-9 . _ -}, the first a letter or digit
     * @param count the number of shards, 1 to 4,096, which can never change
     * @throws IllegalArgumentException if an argument is invalid
     */
    public static Builder builder(String name, int count) {
        return new Builder(new ShardNames(name, count));
    }

    /** Returns the sets that run on a host, sorted by name. Does not block. */
    public static List<Shards> on(RaftHost host) {
        return host.managers(Controller.class).stream()
                .map(Controller::api)
                .filter(Objects::nonNull)
                .toList();
    }

    /**
     * {@inheritDoc}
     *
     * @throws NotDone if this host has a wrong shard count, or has neither a client nor the shard
     */
    @Override
    public GroupClient shard(int shard) {
        controller.checkUsable();
        return super.shard(shard);
    }

    /**
     * Returns a future that completes when the shards have been founded, and those that this host
     * holds are ready. It has no timeout, and fails with {@link NotDone} if the host closes or has
     * settings that do not fit the cluster. The first start needs all initial hosts.
     */
    public CompletableFuture<Void> awaitReady() {
        return controller.awaitReady();
    }

    /** Returns the status that this host knows. Visits every shard, but sends no message. */
    public ShardStatus status() {
        return controller.status();
    }

    /**
     * Returns the snapshots that the connected hosts are receiving for moves. A replica that
     * catches up from the log is not listed. Sends no message.
     */
    public List<ShardStatus.Copy> copies() {
        return controller.copies();
    }

    /**
     * Returns the moves that {@link #setHosts} would start, and changes nothing.
     *
     * @return a future that completes with the plan, or fails as {@code setHosts} would
     * @throws IllegalArgumentException if the list is empty, or a name is invalid or repeated
     */
    public CompletableFuture<ShardPlan> plan(Collection<String> hosts) {
        return controller.hostLists().plan(Nodes.parse(hosts));
    }

    /**
     * Sets the hosts that hold the shards, which then move in the background. Another list can be
     * set at any time, such as the former one. The same list keeps the plan, but accepts hosts that
     * have lost their disks, and resumes moves after a restore.
     *
     * @param hosts the names of the nodes. One that is not yet listed must be running this set. The
     *     call waits a second for it to connect
     * @return a future that completes with the plan once it is stored. It fails with {@link
     *     NotDone} if the directory has no quorum, and with the reason {@code REFUSED} if a host is
     *     unknown or there are fewer hosts than replicas. After {@link OutcomeUnknown}, call again
     * @throws IllegalArgumentException if the list is empty, or a name is invalid or repeated
     */
    public CompletableFuture<ShardPlan> setHosts(Collection<String> hosts) {
        return controller.hostLists().set(Nodes.parse(hosts));
    }

    /**
     * Returns a future that completes when this host's {@linkplain ShardStatus#isSettled status is
     * settled}, so call it on the host that set the list. It has no timeout, and fails with {@link
     * NotDone} if the host closes. Cancelling it stops no move.
     */
    public CompletableFuture<ShardStatus> awaitSettled() {
        return controller.awaitSettled();
    }

    /** Creates a state machine that keeps its state in files. */
    @FunctionalInterface
    public interface StoreFactory {
        /**
         * Returns a new state machine.
         *
         * @param directory the replica's own directory, which exists and is named after its group
         */
        StateMachine open(Path directory) throws IOException;
    }

    /** Configures a set. Give every host the same settings. Not thread-safe. */
    public static final class Builder {
        private static final int DEFAULT_REPLICAS = 3;
        private static final int MAX_REPLICAS = 9;

        private final ShardNames names;
        private @Nullable Integer replicas;
        private @Nullable List<NodeId> initialHosts;
        private @Nullable ShardStores stores;

        private Builder(ShardNames names) {
            this.names = names;
        }

        /**
         * Sets the number of voters of each shard, which is fixed when the set is created. The
         * default is 3. With the default only, a set can also start on a single host, and has one
         * replica until it grows.
         *
         * @throws IllegalArgumentException unless the number is 1 to 9
         */
        public Builder replicas(int replicas) {
            if (replicas < 1 || replicas > MAX_REPLICAS) {
                throw new IllegalArgumentException(
                        "replicas must be 1 to " + MAX_REPLICAS + ": " + replicas);
            }
            this.replicas = replicas;
            return this;
        }

        /**
         * Sets the hosts on which the set is created. It is ignored once the set exists. Default:
         * all peers.
         *
         * @throws IllegalArgumentException if the list is empty, or a name is invalid or repeated
         */
        public Builder initialHosts(Collection<String> hosts) {
            initialHosts = Nodes.parse(hosts);
            return this;
        }

        /**
         * Sets the factory of state machines that have no files. This or {@link #store} is
         * required.
         *
         * @param factory takes the name of a shard's group, and returns a new state machine
         */
        public Builder machine(Function<String, ? extends StateMachine> factory) {
            stores = new ShardStores(null, factory::apply);
            return this;
        }

        /**
         * Sets the factory of state machines that keep their state in files, such as RocksDB. Each
         * replica gets a subdirectory, which is deleted when the shard has left this host.
         *
         * @param directory this host's own directory for the stores, outside that of its log
         */
        public Builder store(Path directory, StoreFactory factory) {
            Objects.requireNonNull(factory, "factory");
            stores =
                    new ShardStores(
                            Objects.requireNonNull(directory, "directory"),
                            group ->
                                    factory.open(
                                            Files.createDirectories(directory.resolve(group))));
            return this;
        }

        /**
         * Starts the set without a client, like {@link #start(RaftHost, Function)}. Calls by key
         * then reach only the shards that this host holds, after {@link Shards#awaitReady}. That
         * suits development on one host, and hosts that only serve remote clients.
         */
        public Shards start(RaftHost host) throws IOException {
            return start(host, group -> local(host, group));
        }

        private static GroupClient local(RaftHost host, String name) {
            RaftGroup group = host.group(name);
            if (group == null) {
                throw NotDone.refusedForNow(
                        "group "
                                + name
                                + " is not open on this host. Wait for Shards.awaitReady(), or"
                                + " start the set with a client to reach other hosts");
            }
            return group;
        }

        /**
         * Opens the shards that the host stores, and takes part in the set. Does not wait for other
         * hosts.
         *
         * @param groups returns the client of a group on any host, usually {@code
         *     raftClient::group}. It is used only for the application's calls
         * @throws IllegalArgumentException if there is no factory, or there are fewer initial hosts
         *     than replicas
         * @throws IllegalStateException if the host stores the set with another count, already runs
         *     it, lists witnesses, or has stores of the set but none of its logs
         * @throws IOException if a store cannot be opened; close the host then
         */
        public Shards start(RaftHost host, Function<String, ? extends GroupClient> groups)
                throws IOException {
            Objects.requireNonNull(groups, "groups");
            if (stores == null) {
                throw new IllegalArgumentException(
                        "Shards needs a state machine; call machine or store on the builder");
            }
            List<NodeId> first = initialHosts == null ? host.peers() : initialHosts;
            int wanted = replicas == null ? DEFAULT_REPLICAS : replicas;
            if (host.unopened().stream()
                    .noneMatch(r -> r.group().name().equals(names.directory()))) {
                checkInitialHosts(host, first, wanted);
            }
            ShardSettings settings =
                    new ShardSettings(names, wanted, first.stream().sorted().toList(), stores);
            Controller controller = new Controller(host, settings);
            Shards shards = new Shards(names, controller, groups);
            controller.start(shards);
            return shards;
        }

        private void checkInitialHosts(RaftHost host, List<NodeId> first, int wanted) {
            if (!first.contains(host.identity().node())) {
                return;
            }
            // With the default, two peers may be the first step of growing from a single host.
            if (first.size() < wanted && replicas != null) {
                throw new IllegalArgumentException(ShardSettings.tooFewHosts(names, wanted, first));
            }
            if (!host.peers().containsAll(first)) {
                throw new IllegalArgumentException(
                        "'%s' was not started: its initial hosts %s are not all among the peers %s"
                                .formatted(names.set(), first, host.peers()));
            }
        }
    }
}
