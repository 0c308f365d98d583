package dev.lockstep.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.MembershipChange.Action;
import java.util.concurrent.atomic.AtomicReference;

/** Sends the requests of {@link MembersHost} for one node's replica of a group. */
record RemoteReplica(MixedCluster cluster, String group, String founder, String node) {
    /** Returns the replica that is the only initial voter of its group. */
    static RemoteReplica ofFounder(MixedCluster cluster, String group, String founder) {
        return new RemoteReplica(cluster, group, founder, founder);
    }

    RemoteReplica on(String other) {
        return new RemoteReplica(cluster, group, founder, other);
    }

    /** Opens or reopens the replica. */
    void open(PausingCounter.Behavior behavior) throws InterruptedException {
        assertThat(ask("open", founder, behavior.name())).isEqualTo(Requests.DONE);
    }

    String ask(String request, String... arguments) throws InterruptedException {
        return cluster.host(node).ask(request + " " + group + " " + String.join(" ", arguments));
    }

    /** Repeats a request until its reply matches. */
    void await(String regex, String request, String... arguments) throws InterruptedException {
        var reply = new AtomicReference<String>();
        MixedCluster.poll(
                () -> describe(request, regex, reply.get()),
                () -> {
                    reply.set(ask(request, arguments));
                    return reply.get().matches(regex);
                });
    }

    /** Waits until the founder reports this replica's role. */
    void awaitRole(String regex) throws InterruptedException {
        on(founder).await(regex, "member", node);
    }

    /**
     * Forwards a change of this replica until the founder reports the role. An election or a
     * timeout can fail an attempt, even one that takes effect.
     */
    void change(Action action, String regex) throws InterruptedException {
        var reply = new AtomicReference<String>();
        MixedCluster.poll(
                () -> describe(action.name(), regex, reply.get()),
                () -> {
                    if (!Requests.DONE.equals(reply.get())) {
                        reply.set(ask("change", action.name(), node));
                    }
                    return on(founder).ask("member", node).matches(regex);
                });
    }

    private String describe(String request, String expected, String reply) {
        return "'%s' for %s on %s did not lead to '%s'. The last reply was '%s'. The logs are in %s"
                .formatted(request, group, node, expected, reply, cluster.data(node).getParent());
    }
}
