package dev.lockstep.raft.harness.workload;

import dev.lockstep.raft.harness.history.Call;
import java.io.IOException;
import java.util.List;

/**
 * A workload that brings its own clients and its own check. Use it where a {@link Workload} does
 * not fit: for clients that keep state, such as a lease or a watch, and that choose their node.
 */
public interface Scenario {
    /** The function of the calls that {@link #recordsFaults} adds. */
    String FAULT = "fault";

    /** Returns the name that identifies the scenario in histories. */
    String name();

    /** Returns the clients for one run. Each gets a thread. */
    List<Script> clients();

    /**
     * Returns whether the check needs to know when there were faults. If so, it also receives a
     * {@value #FAULT} call with the result {@code true} before each fault, and one with {@code
     * false} once every node serves again.
     */
    default boolean recordsFaults() {
        return false;
    }

    /**
     * Checks the scenario's calls. Each client's calls are in the order in which it recorded them.
     *
     * @throws IllegalArgumentException if a call is malformed
     */
    CheckResult check(List<Call> calls);

    /** The behavior of one client. */
    @FunctionalInterface
    interface Script {
        /** Works until the client is told to stop. An exception fails the run. */
        void run(ScenarioClient client) throws IOException, InterruptedException;
    }
}
