package dev.lockstep.checks.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.shards.ShardStatus;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;

/** Changes and checks where the shards of a {@link Site} are. */
final class Placement {
    static final String SET = "s";
    static final String DIRECTORY = SET + "-directory";

    /** With as many shards as hosts, each host lacks one, and each pair of hosts shares two. */
    static final int SHARDS = 4;

    static final List<String> FIRST_HOSTS = List.of("n1", "n2", "n3", "n4");
    private static final int REPLICAS = 3;

    private Placement() {}

    /** Sets the host list on its first host, and waits until the shards have moved. */
    static void setHosts(Site site, String... hosts) {
        site.join(site.node(hosts[0]).shards().setHosts(List.of(hosts)));
        checkHosts(awaitSettled(site, hosts[0]), List.of(hosts));
    }

    static void checkHosts(ShardStatus status, List<String> hosts) {
        assertThat(status.hosts())
                .map(host -> host.node().value())
                .containsExactlyInAnyOrderElementsOf(hosts);
    }

    /** Waits until nothing moves, and from then on expects the voters that the set has chosen. */
    static ShardStatus awaitSettled(Site site, String node) {
        var settled = site.node(node).shards().awaitSettled();
        site.eventually(
                () ->
                        assertThat(settled)
                                .as("%s", site.node(node).shards().status().moves())
                                .isDone());
        ShardStatus status = settled.join();
        for (ShardStatus.Shard shard : status.shards()) {
            site.voters.put(shard.group(), new TreeSet<>(names(shard.wanted())));
        }
        return status;
    }

    /** Checks that replicas and leaders are even, and that no host stores more than its share. */
    static void check(Site site) {
        assertThat(site.voters).hasSize(SHARDS);
        assertThat(site.voters.values()).allMatch(voters -> voters.size() == REPLICAS);
        for (String node : site.running()) {
            ShardStatus status = site.node(node).shards().status();
            assertThat(status.isSettled()).as("%s has %s", node, status).isTrue();
            int hosts = status.hosts().size();
            for (ShardStatus.Host host : status.hosts()) {
                checkEven(host, host.replicas(), REPLICAS * SHARDS, hosts);
                checkEven(host, host.leaders(), SHARDS, hosts);
            }
            List<String> groups = new ArrayList<>(site.groupsOf(node));
            assertThat(site.node(node).storeNames())
                    .as("stores of %s", node)
                    .containsExactlyInAnyOrderElementsOf(
                            site.node(node).hasStores() ? groups : List.of());
            groups.add(DIRECTORY);
            assertThat(site.host(node).groups())
                    .map(group -> group.id().name())
                    .as("groups of %s", node)
                    .containsExactlyInAnyOrderElementsOf(groups);
            assertThat(site.host(node).unopened()).as("closed logs of %s", node).isEmpty();
        }
    }

    private static void checkEven(ShardStatus.Host host, int share, int total, int hosts) {
        assertThat(share).as("%s", host).isBetween(total / hosts, (total - 1) / hosts + 1);
    }

    static List<String> names(List<NodeId> nodes) {
        return nodes.stream().map(NodeId::value).toList();
    }
}
