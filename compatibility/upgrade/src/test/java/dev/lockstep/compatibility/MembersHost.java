package dev.lockstep.compatibility;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.lockstep.raft.config.HostConfig;
import dev.lockstep.raft.coordination.Coordination;
import dev.lockstep.raft.model.Configuration;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.MembershipChange;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.RaftException;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.rocksdb.RocksStateMachine;
import dev.lockstep.raft.spi.StateMachine;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionException;

/**
 * Opens groups of {@link Words}, an {@link Archive} or a {@link PausingCounter}, changes their
 * members, and takes {@link JobLocks}. It may use only the API of release 0.7.
 */
final class MembersHost {
    static final String DONE = "done";

    private final RaftHost host;
    private final Path stores;
    private final JobLocks locks;
    private final Map<String, StateMachine> machines = new HashMap<>();

    private MembersHost(RaftHost host, Path stores, JobLocks locks) {
        this.host = host;
        this.stores = stores;
        this.locks = locks;
    }

    /** Takes a configuration file, and answers requests on standard input. */
    public static void main(String[] arguments) throws IOException {
        HostConfig config = HostConfig.loader().file(Path.of(arguments[0])).load();
        try (RaftHost host = config.hostBuilder().start();
                Coordination coordination = Coordination.open(host)) {
            Path stores = StoreFiles.beside(config.directory()).root();
            var application = new MembersHost(host, stores, new JobLocks(coordination));
            System.out.println(Program.REPLY + RaftHost.libraryVersion());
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
        String name = words[1];
        RaftGroup group = host.group(name);
        return switch (words[0]) {
            case "open" -> open(name, NodeId.of(words[2]), words[3]);
            case "close" -> close(name);
            case "resume" -> resume(name);
            case "propose" ->
                    group.typed(Rows.CODECS).openSession().join().propose(words[2]).join();
            case "read" -> group.typed(Rows.CODECS).read("").join();
            case "change" -> change(group, words[2], NodeId.of(words[3]));
            case "swap" -> swap(group, words[2], words[3]);
            case "member" -> member(group, NodeId.of(words[2]));
            case "standing" -> standing(group);
            default -> Boolean.toString(locks.answer(words[0], name));
        };
    }

    private String open(String name, NodeId founder, String application) {
        close(name);
        StateMachine machine =
                switch (application) {
                    case "words" -> new Words(stores.resolve(name), false);
                    case "strict-words" -> new Words(stores.resolve(name), true);
                    case "archive" -> new Archive(stores.resolve(name));
                    default -> new PausingCounter(PausingCounter.Behavior.valueOf(application));
                };
        machines.put(name, machine);
        var unused = host.open(name, List.of(founder), machine);
        return DONE;
    }

    private String close(String name) {
        RaftGroup running = host.group(name);
        if (running != null) {
            running.close();
            running.stopped().join();
        }
        if (machines.remove(name) instanceof RocksStateMachine<?, ?, ?> store) {
            store.close();
        }
        return DONE;
    }

    private String resume(String name) {
        ((PausingCounter) machines.get(name)).resume();
        return DONE;
    }

    private static String change(RaftGroup group, String action, NodeId node) {
        var step = new MembershipChange.Step(MembershipChange.Action.valueOf(action), node);
        group.changeMembers(new MembershipChange(List.of(step), MembershipChange.ANY)).join();
        return DONE;
    }

    private static String swap(RaftGroup group, String added, String removed) {
        group.changeMembers(MembershipChange.builder().addVoter(added).remove(removed).build())
                .join();
        return DONE;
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
