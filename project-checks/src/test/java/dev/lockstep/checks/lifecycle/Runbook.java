package dev.lockstep.checks.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.Configuration;
import dev.lockstep.raft.model.MembershipChange;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.node.RaftGroup;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** The steps of the operations guides, through the Java API. */
final class Runbook {
    /** How long a deploy waits for a host to become ready. */
    private static final Duration DEPLOY_DEADLINE = Duration.ofSeconds(3);

    private Runbook() {}

    /** Drains and stops a host. */
    static void shutDown(Site site, String node) throws IOException {
        site.expectUnready(node);
        site.join(site.host(node).drain());
        site.stop(node);
    }

    static void restart(Site site, String node) throws IOException {
        shutDown(site, node);
        site.start(node);
        site.awaitReady(node);
    }

    /** Restarts a host on a release, and returns whether a rolling deploy would go on. */
    static boolean deploy(Site site, String node, Release release) throws IOException {
        shutDown(site, node);
        site.write();
        site.node(node).release = release;
        site.start(node);
        boolean isReady = site.becomesReady(node, DEPLOY_DEADLINE);
        if (isReady) {
            site.awaitReady(node);
        }
        return isReady;
    }

    /** Rebuilds a replica from its peers, which the scenario knows to be healthy. */
    static void reset(Site site, String group, String node) {
        site.join(site.host(node).reset(group, () -> CompletableFuture.completedFuture(null)));
        site.join(site.host(node).group(group).awaitReady());
    }

    /** Lets a node add itself to a group. */
    static void join(Site site, String group, String node) {
        long before = site.replica(group).members().index();
        awaitVoter(site, site.node(node).join(group), node, before);
    }

    /** Opens a replica that waits to be added, and adds it. */
    static void add(Site site, String group, String node) {
        site.node(node).open(group, site.voters.get(group));
        admit(site, group, node, MembershipChange.builder().addVoter(node));
    }

    /** Makes a change that gives a node's new replica a vote. */
    static void admit(Site site, String group, String node, MembershipChange.Builder change) {
        RaftGroup replica = site.replica(group);
        long before = replica.members().index();
        site.join(replica.changeMembers(change.build()));
        awaitVoter(site, replica, node, before);
    }

    /** An operator acts on this signal, so it must be about the replica that the node has now. */
    private static void awaitVoter(Site site, RaftGroup asked, String node, long indexBefore) {
        String group = asked.id().name();
        Configuration seen = site.join(asked.awaitVoter(NodeId.of(node)));
        ReplicaId voter = seen.membership().on(NodeId.of(node));
        assertThat(seen.index()).as("awaitVoter's configuration").isGreaterThan(indexBefore);
        assertThat(seen.membership().voters()).contains(voter);
        if (!voter.isWitness()) {
            assertThat(site.host(node).group(group).status().lastIndex())
                    .as("the log of the new voter %s in group %s", node, group)
                    .isGreaterThanOrEqualTo(indexBefore);
        }
        site.voters.get(group).add(node);
    }

    static void remove(Site site, String group, String node) {
        site.expectRemoval(group, node);
        site.join(
                site.replica(group).changeMembers(MembershipChange.builder().remove(node).build()));
    }

    /** Waits until a replica knows of its removal, and deletes it. */
    static void delete(Site site, String group, String node) {
        RaftGroup replica = site.host(node).group(group);
        site.await(node + " learns of its removal from group " + group, replica::isRemoved);
        replica.close();
        site.join(site.host(node).remove(group));
        site.node(node).forget(group);
    }

    static void transfer(Site site, String group, String to) {
        String leader = site.join(site.replica(group).awaitLeader()).value();
        site.expectElection(group);
        site.join(site.host(leader).group(group).transferLeadership(NodeId.of(to)));
    }

    static void move(Site site, String group, String from, String to) {
        add(site, group, to);
        remove(site, group, from);
        delete(site, group, from);
    }
}
