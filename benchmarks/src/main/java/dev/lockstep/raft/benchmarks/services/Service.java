package dev.lockstep.raft.benchmarks.services;

import dev.lockstep.raft.client.RaftClient;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.spi.StateMachine;
import java.nio.file.Path;
import java.util.List;

/** An application that the benchmark runs. It may use only the API of the latest release. */
interface Service {
    List<String> NAMES = List.of("queue", "json", "locks");

    static Service named(String name, int storeMb) {
        return switch (name) {
            case "queue" -> new QueueService(storeMb);
            case "json" -> new JsonService();
            case "locks" -> new LockService();
            default -> throw new IllegalArgumentException("unknown service '" + name + "'");
        };
    }

    /** Opens the service's groups on a host. */
    Replica open(RaftHost host, Path directory, boolean joins);

    /** Connects to the service, and writes its initial state. */
    Workload connect(RaftClient client, Calls calls);

    static RaftGroup openGroup(RaftHost host, String name, StateMachine machine, boolean joins) {
        return joins ? host.join(name, machine) : host.open(name, machine);
    }

    /** The part of a service that runs on a host. */
    interface Replica {
        /** Summarizes this host's state, with linearizable reads. */
        String summary();

        default void close() {}
    }

    /** The part of a service that runs in the client. */
    interface Workload {
        int tasksPerSecond();

        /** Makes the calls of one task. Tasks are numbered from 0, and may overlap. */
        void run(int task);

        /** Computes the summary that every replica must have once these tasks have succeeded. */
        String expectedSummary(int tasks);
    }
}
