package dev.lockstep.examples.map;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.lockstep.raft.model.MembershipChange;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.node.RenewingSession;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.storage.FileStorage;
import dev.lockstep.raft.transport.netty.NettyTransport;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Scanner;
import java.util.TreeMap;
import java.util.concurrent.CompletionException;

/**
 * A replicated map. Start it three times, with n1, n2 and n3 as the argument; n4 can join at any
 * time. Then type "put KEY VALUE", "get KEY", "members" or "drop NODE".
 */
final class ReplicatedMap {
    private static final String PEERS = "n1=127.0.0.1:7101 n2=127.0.0.1:7102 n3=127.0.0.1:7103";
    private static final String NEWCOMER = " n4=127.0.0.1:7104"; // only n4 needs this address
    private static final List<NodeId> FOUNDERS =
            List.of(NodeId.of("n1"), NodeId.of("n2"), NodeId.of("n3"));

    private final RaftGroup group;
    private final RenewingSession<Payload, Payload> session;

    ReplicatedMap(RaftHost host) {
        group =
                FOUNDERS.contains(host.identity().node())
                        ? host.open("map", FOUNDERS, new Entries())
                        : host.join("map", new Entries());
        session = group.renewingSession();
    }

    /**
     * Returns the previous value, or "" if there was none. An empty value removes the key, which
     * must not contain "=". The session applies the command once, even if it is retried.
     */
    String put(String key, String value) {
        return session.propose(Payload.of(key + "=" + value)).join().asString();
    }

    /** Returns the value, including every write that any node has acknowledged. */
    String get(String key) {
        return group.read(Payload.of(key)).join().asString();
    }

    String members() {
        return String.valueOf(group.members());
    }

    void drop(String node) {
        group.changeMembers(MembershipChange.builder().remove(node).build()).join();
    }

    /** The state of one replica. */
    private static final class Entries implements StateMachine {
        private final Map<String, String> entries = new TreeMap<>();

        @Override
        public Payload apply(Command command) {
            return Payload.of(put(command.payload().asString()));
        }

        private String put(String entry) {
            String[] parts = entry.split("=", 2);
            String key = parts[0];
            String value = parts[1];
            String before = value.isEmpty() ? entries.remove(key) : entries.put(key, value);
            return before == null ? "" : before;
        }

        @Override
        public Payload query(Payload key) {
            return Payload.of(entries.getOrDefault(key.asString(), ""));
        }

        @Override
        public SnapshotSource snapshot() { // copies the map, since writes continue meanwhile
            Map<String, String> frozen = new TreeMap<>(entries);
            return out -> {
                out.writeInt(frozen.size());
                for (Map.Entry<String, String> entry : frozen.entrySet()) {
                    byte[] bytes = (entry.getKey() + "=" + entry.getValue()).getBytes(UTF_8);
                    out.writeInt(bytes.length);
                    out.write(bytes);
                }
            };
        }

        @Override
        public void restore(DataInputStream in) throws IOException {
            entries.clear();
            for (int left = in.readInt(); left > 0; left--) {
                put(new String(in.readNBytes(in.readInt()), UTF_8));
            }
        }
    }

    public static void main(String[] args) throws IOException {
        Scanner typed = new Scanner(System.in, UTF_8);
        try (RaftHost host =
                RaftHost.builder()
                        .cluster("map")
                        .node(args[0])
                        .peers((args[0].equals("n4") ? PEERS + NEWCOMER : PEERS).split(" "))
                        .storage(FileStorage.in(Path.of("data", "map", args[0])))
                        .transport(NettyTransport.plaintext())
                        .start()) {
            ReplicatedMap map = new ReplicatedMap(host);
            while (typed.hasNextLine()) {
                String[] words = typed.nextLine().trim().split(" +", 3);
                try {
                    switch (words[0] + words.length) {
                        case "put3" -> System.out.println(map.put(words[1], words[2]));
                        case "get2" -> System.out.println(map.get(words[1]));
                        case "drop2" -> map.drop(words[1]);
                        default -> System.out.println(map.members());
                    }
                } catch (CompletionException e) {
                    System.out.println(e.getCause());
                }
            }
        }
    }
}
