package dev.lockstep.raft.testkit.workload;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.spi.PreparedQuery;
import dev.lockstep.raft.testkit.diagnosis.Values;
import dev.lockstep.raft.testkit.engine.SimulationError;

/**
 * Checks that later commands do not change a prepared query's result. A simulated host runs the
 * query almost at once, which would rarely expose one that reads the live state.
 *
 * @param expected the result of {@code query} when the query was prepared
 */
record PreparedQueryCheck(Payload query, Payload expected, PreparedQuery<Payload> prepared) {
    void run() {
        Payload actual;
        try {
            actual = prepared.run();
        } catch (Exception e) {
            throw new SimulationError("the prepared query " + Values.show(query), e);
        } finally {
            prepared.close();
        }
        if (!expected.equals(actual)) {
            throw new SimulationError(
                    "prepareQuery() must capture the state and agree with query(), but after later"
                            + " commands the results differ for query "
                            + Values.show(query)
                            + Values.difference("query()", expected, "prepared", actual));
        }
    }
}
