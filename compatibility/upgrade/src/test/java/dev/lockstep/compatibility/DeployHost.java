package dev.lockstep.compatibility;

import dev.lockstep.raft.config.HostConfig;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.spi.StateMachine;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Opens groups with any release of {@link Profiles} or {@link Orders}, so that a deploy needs no
 * new JVM.
 */
final class DeployHost {
    private final RaftHost host;
    private final Path data;
    private final Path stores;
    private final Map<String, StateMachine> machines = new HashMap<>();

    private DeployHost(RaftHost host, Path data) {
        this.host = host;
        this.data = data;
        stores = StoreFiles.beside(data).root();
    }

    /** Takes a configuration file, and answers requests on standard input. */
    public static void main(String[] arguments) throws IOException {
        HostConfig config = HostConfig.loader().file(Path.of(arguments[0])).load();
        try (RaftHost host = config.hostBuilder().start()) {
            var application = new DeployHost(host, config.directory());
            Requests.reply(RaftHost.libraryVersion());
            Requests.serve(application::answer);
        }
    }

    private String answer(String[] words) {
        RaftGroup group = host.group(words[1]);
        return switch (words[0]) {
            case "deploy" -> deploy(words[1], words[2], words[3], words[4]);
            case "standing" -> standing(group);
            case "propose" ->
                    group.typed(Profiles.CODECS).renewingSession().propose(words[2]).join();
            case "read" -> group.typed(Profiles.CODECS).read(words[2]).join();
            default -> throw new IllegalArgumentException("unknown request " + words[0]);
        };
    }

    private String deploy(String name, String voters, String application, String variant) {
        RaftGroup running = host.group(name);
        if (running != null) {
            running.close();
            running.stopped().join();
            forgetHash(running.id());
        }
        if (machines.get(name) instanceof Orders store) {
            store.close();
        }
        StateMachine machine =
                switch (application) {
                    case "original" -> new Profiles.Original(Profiles.Bug.valueOf(variant));
                    case "changed" -> new Profiles.Changed(Profiles.Bug.valueOf(variant));
                    case "orders" ->
                            new Orders(stores.resolve(name), Orders.Types.valueOf(variant));
                    default -> throw new IllegalArgumentException("unknown " + application);
                };
        machines.put(name, machine);
        var unused =
                host.open(name, Stream.of(voters.split(",")).map(NodeId::new).toList(), machine);
        return "opened";
    }

    /**
     * Empties the recorded hash, as a power loss can. The replica would otherwise find a bug by the
     * check of its own replay, and need no comparison with the other version.
     */
    private void forgetHash(GroupId group) {
        Path file = data.resolve("hash-" + HexFormat.of().toHexDigits(group.key()));
        try {
            if (Files.exists(file)) {
                Files.write(file, new byte[0]);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** A replica that could not be compared is ready too, but has a finding. */
    private String standing(RaftGroup group) {
        Fault fault = group.status().fault();
        if (fault != null) {
            return fault.code() + ": " + fault.message().replace('\n', ' ');
        }
        String name = group.id().name();
        for (String reason : host.health().notReady()) {
            if (reason.contains(name)) {
                return reason.contains("differs") ? "held" : "not ready: " + reason;
            }
        }
        if (!group.hasBeenReady()) {
            return "opening";
        }
        return host.findings().stream()
                .filter(each -> each.check().equals("comparison") && each.message().contains(name))
                .map(each -> each.message())
                .findAny()
                .orElse("accepted");
    }
}
