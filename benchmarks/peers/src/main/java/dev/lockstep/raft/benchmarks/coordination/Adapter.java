package dev.lockstep.raft.benchmarks.coordination;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.locks.Lock;
import java.util.function.LongSupplier;

/** Runs the servers and clients of one system. */
interface Adapter {
    String LOOPBACK = "127.0.0.1";

    /** Names the system and the primitives that are measured. */
    String description();

    /** States what an acknowledged operation survives. */
    String durability();

    /**
     * Starts a server that runs until the process exits, and waits until its cluster has formed.
     *
     * @param index this server's position in {@code servers}
     */
    Server serve(int index, List<Ports> servers, Path directory) throws Exception;

    /** Opens a client with its own connections and session. It lasts until the process exits. */
    Client connect(List<Ports> servers) throws Exception;

    /** Returns the client workloads that only this system has, by name. */
    default Map<String, Workload> ownWorkloads(List<Ports> servers) {
        return Map.of();
    }

    /**
     * A running server.
     *
     * @param local opens a client that is embedded in the server, or else connected only to it
     * @param leads tells whether the server leads the group that has the locks
     * @param syncs returns how often the server has synced its log, by its own metrics
     * @param ownWorkloads the workloads inside the server that only this system has, by name
     */
    record Server(
            Callable<Client> local,
            Callable<Boolean> leads,
            LongSupplier syncs,
            Map<String, Workload> ownWorkloads) {}

    /** A thread-safe client. */
    interface Client {
        Mutex mutex(String name);

        /** Sets a watched key and waits for the acknowledgement. */
        void put(String key, String value) throws Exception;

        /** Calls the listener once for each later change of the key. */
        void watch(String key, Runnable listener) throws Exception;
    }

    /** The blocking calls of a distributed lock. */
    record Mutex(Action lock, Action unlock) {
        static Mutex of(Lock lock) {
            return new Mutex(lock::lock, lock::unlock);
        }
    }

    /** A call that may throw a checked exception. */
    interface Action {
        void run() throws Exception;
    }
}
