package dev.lockstep.compatibility;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.lockstep.compatibility.PausingCounter.Behavior;
import dev.lockstep.raft.client.ClientServer;
import dev.lockstep.raft.config.HostConfig;
import dev.lockstep.raft.model.Configuration;
import dev.lockstep.raft.model.MembershipChange;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftException;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletionException;

/**
 * Hosts a {@link Tally} with a local {@link TallyWriter}, and groups of a {@link PausingCounter}
 * whose voters it swaps. It may use only the API of release 0.9.
 */
final class TallyHost {
    static final List<String> FOUNDERS = List.of("n1", "n2", "n3");
    static final List<String> NEWCOMERS = List.of("n4", "n5");

    private final RaftHost host;
    private TallyWriter writer;

    private TallyHost(RaftHost host) {
        this.host = host;
    }

    /** Takes a configuration file, and answers requests on standard input. */
    public static void main(String[] arguments) throws IOException {
        HostConfig config = HostConfig.loader().file(Path.of(arguments[0])).load();
        try (RaftHost host = config.hostBuilder().start();
                ClientServer server = config.clientServer().orElseThrow().start(host)) {
            var application = new TallyHost(host);
            System.out.println(
                    Program.REPLY + RaftHost.libraryVersion() + " at " + server.address());
            var requests = new BufferedReader(new InputStreamReader(System.in, UTF_8));
            for (String line = requests.readLine(); line != null; line = requests.readLine()) {
                String reply;
                try {
                    reply = application.answer(line.split(" ", -1));
                } catch (CompletionException | RaftException e) {
                    reply = CoordinationHost.describe(RaftException.in(e));
                }
                System.out.println(Program.REPLY + reply.replace('\n', ' '));
            }
        }
    }

    private String answer(String[] words) {
        return switch (words[0]) {
            case "open" -> open(words[1]);
            case "open-newcomer" -> openNewcomer(words[1], Behavior.valueOf(words[2]));
            case "ready" -> Boolean.toString(host.group(words[1]).hasBeenReady());
            case "propose" -> host.group(words[1]).propose(Payload.EMPTY).join().asString();
            case "read" -> host.group(words[1]).read(Payload.EMPTY).join().asString();
            case "ensure-leader" ->
                    host.group(words[1]).ensureLeader(NodeId.of(words[2])).join().toString();
            case "role" -> host.group(words[1]).status().role().name();
            case "swap" -> swap(host.group(words[1]), words[2]);
            case "members" -> members(host.group(words[1]));
            case "plaintext-ports" -> Long.toString(plaintextPorts());
            default -> writer.answer(words);
        };
    }

    private String open(String name) {
        List<NodeId> founders = FOUNDERS.stream().map(NodeId::of).toList();
        if (name.equals(Tally.GROUP)) {
            writer = new TallyWriter(host.open(name, founders, new Tally()));
        } else {
            var unused = host.open(name, founders, new PausingCounter(Behavior.CORRECT));
        }
        return MembersHost.DONE;
    }

    private String openNewcomer(String name, Behavior behavior) {
        var unused = host.openWithoutBootstrap(name, new PausingCounter(behavior));
        return MembersHost.DONE;
    }

    /** Swaps all founders but one for the newcomers. */
    private static String swap(RaftGroup group, String staying) {
        var change = MembershipChange.builder();
        NEWCOMERS.forEach(change::addVoter);
        FOUNDERS.stream().filter(node -> !node.equals(staying)).forEach(change::remove);
        group.changeMembers(change.build()).join();
        return MembersHost.DONE;
    }

    private static String members(RaftGroup group) {
        Configuration members = group.members();
        if (members == null || !members.committed() || members.membership().isJoint()) {
            return "changing";
        }
        return "voters "
                + nodes(members.membership().voters())
                + ", joining "
                + nodes(members.membership().joining());
    }

    private static List<String> nodes(Collection<ReplicaId> replicas) {
        return replicas.stream().map(replica -> replica.node().toString()).sorted().toList();
    }

    /** Counts the ports that have TLS and also accept plaintext. */
    private long plaintextPorts() {
        return host.findings().stream()
                .filter(finding -> finding.check().equals("certificates"))
                .filter(finding -> finding.toString().contains("accepts plaintext"))
                .count();
    }
}
