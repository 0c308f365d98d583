package dev.lockstep.compatibility;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.lockstep.raft.client.ClientServer;
import dev.lockstep.raft.config.HostConfig;
import dev.lockstep.raft.coordination.Coordination;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftException;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.StateMachine;
import java.io.BufferedReader;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.Map;

/** Hosts the coordination group and a counter. It may use only the API of release 0.2. */
final class CoordinationHost {
    static final String COUNTER = "counter";

    private CoordinationHost() {}

    /** Takes a configuration file, and proposes each line of standard input, in hexadecimal. */
    public static void main(String[] arguments) throws IOException {
        run(arguments[0], Map.of());
    }

    static void run(String file, Map<String, StateMachine> otherGroups) throws IOException {
        HostConfig config = HostConfig.loader().file(Path.of(file)).load();
        try (RaftHost host = config.hostBuilder().start();
                Coordination coordination = Coordination.open(host)) {
            var unused = host.open(COUNTER, new Counter());
            otherGroups.forEach(host::open);
            try (ClientServer server = config.clientServer().orElseThrow().start(host)) {
                System.out.println(Program.REPLY + coordination.group().id() + server.address());
                var requests = new BufferedReader(new InputStreamReader(System.in, UTF_8));
                for (String hex = requests.readLine(); hex != null; hex = requests.readLine()) {
                    String outcome =
                            coordination
                                    .group()
                                    .propose(Payload.wrap(HexFormat.of().parseHex(hex)))
                                    .thenApply(response -> "done")
                                    .exceptionally(failure -> describe(RaftException.in(failure)))
                                    .join();
                    System.out.println(Program.REPLY + outcome);
                }
            }
        }
    }

    static String describe(RaftException failure) {
        return (failure instanceof NotDone notDone ? notDone.reason() : "UNKNOWN")
                + ": "
                + failure.getMessage();
    }

    static final class Counter implements StateMachine {
        private long count;

        @Override
        public Payload apply(Command command) {
            return Payload.of(Long.toString(++count));
        }

        @Override
        public Payload query(Payload query) {
            return Payload.of(Long.toString(count));
        }

        @Override
        public SnapshotSource snapshot() {
            long saved = count;
            return out -> out.writeLong(saved);
        }

        @Override
        public void restore(DataInputStream in) throws IOException {
            count = in.readLong();
        }
    }
}
