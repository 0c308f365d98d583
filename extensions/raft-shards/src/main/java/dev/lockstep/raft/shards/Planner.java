package dev.lockstep.raft.shards;

import dev.lockstep.raft.model.NodeId;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.IntFunction;
import java.util.function.Predicate;
import java.util.function.ToIntBiFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Computes layouts. Spreading a shard across zones outranks evening out the hosts. */
final class Planner {
    /** Five voters tolerate two failures, which is as many as most shards do or more. */
    private static final int MAX_DIRECTORY_VOTERS = 5;

    private final List<Layout.Host> hosts;
    private final List<NodeId> nodes;

    /** Each host's zone, as the position of the zone's first host. Without one, it is its own. */
    private final int[] zones;

    private Planner(List<Layout.Host> listed) {
        hosts = listed.stream().sorted(Comparator.comparing(Layout.Host::node)).toList();
        nodes = hosts.stream().map(Layout.Host::node).toList();
        List<String> names = hosts.stream().map(Layout.Host::zone).toList();
        zones = new int[hosts.size()];
        Arrays.setAll(
                zones, host -> names.get(host).isEmpty() ? host : names.indexOf(names.get(host)));
    }

    static Layout first(int count, int replicas, List<Layout.Host> hosts, UUID history) {
        Planner planner = new Planner(hosts);
        return new Layout(
                1,
                history,
                replicas,
                planner.hosts,
                planner.directoryVoters(List.of()),
                planner.assign(count, replicas, (shard, node) -> 1, shard -> null));
    }

    /** Plans from the shards' actual members, so that an interrupted plan is cheap to reverse. */
    static Layout next(
            DirectoryState state,
            List<NodeId> directoryVoters,
            List<Layout.Host> hosts,
            UUID history) {
        Planner planner = new Planner(hosts);
        Layout old = state.layout();
        boolean repeats =
                history.equals(old.history()) && zonesOf(old.hosts()).equals(zonesOf(hosts));
        return new Layout(
                old.version() + 1,
                history,
                old.replicas(),
                planner.hosts,
                repeats ? old.directoryVoters() : planner.directoryVoters(directoryVoters),
                repeats
                        ? old.shards()
                        : planner.assign(
                                state.count(),
                                old.replicas(),
                                (shard, node) -> cost(state, shard, node),
                                shard -> old.shards().get(shard).leader()));
    }

    private static int cost(DirectoryState state, int shard, NodeId node) {
        Report report = state.report(shard);
        if (state.voters(shard).contains(node)) {
            return 0;
        }
        return report != null && report.learners().contains(node) ? 1 : 2;
    }

    private static Map<NodeId, String> zonesOf(List<Layout.Host> hosts) {
        return hosts.stream().collect(Collectors.toMap(Layout.Host::node, Layout.Host::zone));
    }

    /** Describes a layout. A recovered host has a new data directory, but needs no copies. */
    static ShardPlan describe(
            ShardNames names, DirectoryState state, Layout layout, Predicate<NodeId> isRecovered) {
        Map<NodeId, Integer> replicas = new TreeMap<>();
        layout.hosts().forEach(host -> replicas.put(host.node(), 0));
        Map<NodeId, Integer> leaders = new TreeMap<>(replicas);
        List<ShardPlan.Change> changes = new ArrayList<>();
        for (int shard = 0; shard < state.count(); shard++) {
            Layout.Assignment wanted = layout.shards().get(shard);
            wanted.voters().forEach(node -> replicas.merge(node, 1, Integer::sum));
            leaders.merge(wanted.leader(), 1, Integer::sum);
            List<NodeId> voters = state.voters(shard);
            List<NodeId> intact =
                    voters.stream()
                            .filter(
                                    node ->
                                            !hasNewDisk(node, state, layout)
                                                    || isRecovered.test(node))
                            .toList();
            if (!intact.equals(wanted.voters()) || !intact.equals(voters)) {
                changes.add(
                        new ShardPlan.Change(
                                shard,
                                names.group(shard),
                                Nodes.without(voters, wanted.voters()),
                                Nodes.without(wanted.voters(), intact)));
            }
        }
        return new ShardPlan(replicas, leaders, changes);
    }

    /**
     * Returns whether a host's disk was replaced. A restore does not count: every disk is then new,
     * but has its replicas.
     */
    private static boolean hasNewDisk(NodeId node, DirectoryState state, Layout next) {
        Layout.Host before = state.layout().host(node);
        return before != null
                && next.host(node) != null
                && next.history().equals(state.layout().history())
                && !next.admits(node, before.disk());
    }

    private List<Layout.Assignment> assign(
            int count,
            int replicas,
            ToIntBiFunction<Integer, NodeId> cost,
            IntFunction<@Nullable NodeId> formerLeader) {
        BitSet[] voters = spread(count, Math.min(replicas, nodes.size()), cost);
        BitSet[] leaders =
                Balancer.assign(
                        count,
                        nodes.size(),
                        1,
                        new Balancer.Rules() {
                            @Override
                            public int cost(int shard, int host) {
                                return nodes.get(host).equals(formerLeader.apply(shard)) ? 0 : 1;
                            }

                            @Override
                            public boolean allows(int shard, int host, BitSet others) {
                                return voters[shard].get(host);
                            }
                        });
        return IntStream.range(0, count)
                .mapToObj(i -> new Layout.Assignment(named(voters[i]), named(leaders[i]).get(0)))
                .toList();
    }

    private List<NodeId> directoryVoters(List<NodeId> current) {
        int wanted = nodes.size() == 4 ? 3 : Math.min(nodes.size(), MAX_DIRECTORY_VOTERS);
        return named(spread(1, wanted, (unused, node) -> current.contains(node) ? 0 : 1)[0]);
    }

    private BitSet[] spread(int count, int replicas, ToIntBiFunction<Integer, NodeId> cost) {
        int limit = perZone(replicas);
        byte[][] costs = new byte[count][nodes.size()];
        for (int shard = 0; shard < count; shard++) {
            for (int host = 0; host < nodes.size(); host++) {
                costs[shard][host] = (byte) cost.applyAsInt(shard, nodes.get(host));
            }
        }
        return Balancer.assign(
                count,
                nodes.size(),
                replicas,
                new Balancer.Rules() {
                    @Override
                    public int cost(int shard, int host) {
                        return costs[shard][host];
                    }

                    @Override
                    public boolean allows(int shard, int host, BitSet others) {
                        int inZone = 0;
                        for (int i = others.nextSetBit(0); i >= 0; i = others.nextSetBit(i + 1)) {
                            inZone += zones[i] == zones[host] ? 1 : 0;
                        }
                        return inZone < limit;
                    }
                });
    }

    /** Returns the lowest limit on a shard's replicas in one zone with which all of them fit. */
    private int perZone(int replicas) {
        int[] sizes = new int[zones.length];
        Arrays.stream(zones).forEach(zone -> sizes[zone]++);
        return IntStream.rangeClosed(1, replicas)
                .filter(
                        limit ->
                                Arrays.stream(sizes).map(n -> Math.min(n, limit)).sum() >= replicas)
                .findFirst()
                .orElseThrow();
    }

    private List<NodeId> named(BitSet positions) {
        return positions.stream().mapToObj(nodes::get).toList();
    }
}
