package dev.lockstep.compatibility;

import dev.lockstep.raft.client.ClientServer;
import dev.lockstep.raft.config.HostConfig;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import java.io.IOException;
import java.nio.file.Path;

/** Hosts a {@link Tally} with a local {@link TallyWriter}. */
final class TallyHost {
    private final RaftHost host;
    private final RaftGroup group;
    private final TallyWriter writer;

    private TallyHost(RaftHost host) {
        this.host = host;
        group = host.open(Tally.GROUP, new Tally());
        writer = new TallyWriter(group);
    }

    /** Takes a configuration file, and answers requests on standard input. */
    public static void main(String[] arguments) throws IOException {
        HostConfig config = HostConfig.loader().file(Path.of(arguments[0])).load();
        try (RaftHost host = config.hostBuilder().start();
                ClientServer server = config.clientServer().orElseThrow().start(host)) {
            var application = new TallyHost(host);
            Requests.reply(RaftHost.libraryVersion() + " at " + server.address());
            Requests.serve(application::answer);
        }
    }

    private String answer(String[] words) {
        return switch (words[0]) {
            case "read" -> group.read(Payload.EMPTY).join().asString();
            case "ensure-leader" -> group.ensureLeader(NodeId.of(words[1])).join().toString();
            case "plaintext-ports" -> Long.toString(plaintextPorts());
            default -> writer.answer(words);
        };
    }

    /** Counts the ports that have TLS and also accept plaintext. */
    private long plaintextPorts() {
        return host.findings().stream()
                .filter(finding -> finding.check().equals("certificates"))
                .filter(finding -> finding.toString().contains("accepts plaintext"))
                .count();
    }
}
