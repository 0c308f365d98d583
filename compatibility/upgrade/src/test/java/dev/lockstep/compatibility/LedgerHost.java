package dev.lockstep.compatibility;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.lockstep.raft.client.ClientServer;
import dev.lockstep.raft.config.HostConfig;
import dev.lockstep.raft.coordination.Coordination;
import dev.lockstep.raft.model.MemberCapabilities;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.RaftException;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Hosts the groups of a {@link CatalogHost}, {@link Values} and {@link Ledger}s. It may use only
 * the API of release 0.4.
 */
final class LedgerHost {
    /** The node that runs an older release of this application. */
    private static final NodeId OLDER = NodeId.of("n1");

    private final RaftHost host;
    private final RaftGroup deploying;
    private final List<Ledger> ledgers = new ArrayList<>();

    private LedgerHost(RaftHost host, HostConfig config) {
        this.host = host;
        Map.of(
                        CoordinationHost.COUNTER, new CoordinationHost.Counter(),
                        Catalog.GROUP, new Catalog(),
                        Values.GROUP, new Values<>(Values.Change.class))
                .forEach(host::open);
        deploying =
                host.open(
                        Values.DEPLOYING_GROUP,
                        config.node().equals(OLDER)
                                ? new Values<>(Values.Put.class)
                                : new Values<>(Values.Change.class));
        for (String group : Ledger.GROUPS) {
            var ledger = new Ledger(config.directory().resolveSibling(config.node() + "." + group));
            ledgers.add(ledger);
            var unused = host.open(group, ledger);
        }
    }

    /** Takes a configuration file, and answers requests on standard input. */
    public static void main(String[] arguments) throws IOException {
        HostConfig config = HostConfig.loader().file(Path.of(arguments[0])).load();
        int version = config.node().equals(OLDER) ? 6 : 7;
        try (RaftHost host = config.hostBuilder().applicationVersion(version).start();
                Coordination coordination = Coordination.open(host)) {
            var application = new LedgerHost(host, config);
            try (ClientServer server = config.clientServer().orElseThrow().start(host)) {
                System.out.println(Program.REPLY + coordination.group().id() + server.address());
                var requests = new BufferedReader(new InputStreamReader(System.in, UTF_8));
                for (String line = requests.readLine(); line != null; line = requests.readLine()) {
                    System.out.println(Program.REPLY + application.answer(line));
                }
            }
        }
    }

    private String answer(String request) {
        return switch (request) {
            case "store-changes" -> ledgers.stream().map(Ledger::changes).toList().toString();
            case "capabilities" -> capabilitiesOfOlderNode();
            case "put" -> propose(new Values.Put("item", Values.sample()));
            case "new-command" -> propose(new Values.Remove("item"));
            default -> throw new IllegalArgumentException("unknown request " + request);
        };
    }

    private String propose(Values.Change change) {
        return deploying
                .propose(Values.CODECS.commands().encode(change))
                .thenApply(response -> "done")
                .exceptionally(failure -> CoordinationHost.describe(RaftException.in(failure)))
                .join();
    }

    private String capabilitiesOfOlderNode() {
        deploying.report().join(); // waits until the replica is open
        MemberCapabilities members = deploying.capabilities();
        return String.format(
                "level=%d application=%d memory=%dMiB@%s zone=%s",
                deploying.featureLevels().get(OLDER),
                deploying.lowestApplicationVersion(),
                members.memoryBytes() >> 20,
                members.smallestMember(),
                host.zone(OLDER).orElse("unknown"));
    }
}
