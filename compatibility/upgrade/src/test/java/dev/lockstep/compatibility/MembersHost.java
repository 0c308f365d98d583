package dev.lockstep.compatibility;

import dev.lockstep.raft.config.HostConfig;
import dev.lockstep.raft.model.Configuration;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.MembershipChange;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Opens groups of a {@link PausingCounter}, and changes their members. */
final class MembersHost {
    private final RaftHost host;
    private final Map<String, PausingCounter> machines = new HashMap<>();

    private MembersHost(RaftHost host) {
        this.host = host;
    }

    /** Takes a configuration file, and answers requests on standard input. */
    public static void main(String[] arguments) throws IOException {
        HostConfig config = HostConfig.loader().file(Path.of(arguments[0])).load();
        try (RaftHost host = config.hostBuilder().start()) {
            var application = new MembersHost(host);
            Requests.reply(RaftHost.libraryVersion());
            Requests.serve(application::answer);
        }
    }

    private String answer(String[] words) {
        String name = words[1];
        RaftGroup group = host.group(name);
        return switch (words[0]) {
            case "open" -> open(name, NodeId.of(words[2]), words[3]);
            case "close" -> close(name);
            case "resume" -> resume(name);
            case "propose" -> group.renewingSession().propose(Payload.EMPTY).join().asString();
            case "change" -> change(group, words[2], NodeId.of(words[3]));
            case "member" -> member(group, NodeId.of(words[2]));
            case "standing" -> standing(group);
            default -> throw new IllegalArgumentException("unknown request " + words[0]);
        };
    }

    private String open(String name, NodeId founder, String behavior) {
        close(name);
        var machine = new PausingCounter(PausingCounter.Behavior.valueOf(behavior));
        machines.put(name, machine);
        var unused = host.open(name, List.of(founder), machine);
        return Requests.DONE;
    }

    private String close(String name) {
        RaftGroup running = host.group(name);
        if (running != null) {
            running.close();
            running.stopped().join();
        }
        return Requests.DONE;
    }

    private String resume(String name) {
        machines.get(name).resume();
        return Requests.DONE;
    }

    private static String change(RaftGroup group, String action, NodeId node) {
        var step = new MembershipChange.Step(MembershipChange.Action.valueOf(action), node);
        group.changeMembers(new MembershipChange(List.of(step), MembershipChange.ANY)).join();
        return Requests.DONE;
    }

    /** Returns a node's role, and on the leader also the reason why a learner has no vote. */
    private static String member(RaftGroup group, NodeId node) {
        Configuration members = group.members();
        if (members == null || !members.committed() || members.membership().isJoint()) {
            return "changing";
        }
        ReplicaId replica = members.membership().on(node);
        if (replica == null) {
            return "absent";
        }
        return members.membership().isVoter(replica)
                ? "voter"
                : "learner " + group.promotionWaits().get(node);
    }

    private String standing(RaftGroup group) {
        Fault fault = group.status().fault();
        if (fault != null) {
            return fault.code() + ": " + fault.message();
        }
        String name = group.id().name();
        if (host.health().notReady().stream()
                .anyMatch(reason -> reason.contains(name) && reason.contains("differs"))) {
            return "held";
        }
        return group.hasBeenReady() ? "ready" : "opening";
    }
}
