package dev.lockstep.raft.harness.workload;

import dev.lockstep.raft.harness.history.Request;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Defines a data type: the writes that clients make, and how a correct service answers them. An
 * object's state is a string, and the function {@value Request#READ} returns it. Implementations
 * are stateless.
 */
public interface Workload {
    /** The most writes that one key receives before clients move to a new key. */
    int WRITES_PER_KEY = 64;

    /** Returns the name that identifies the workload in histories. */
    String name();

    /** Returns the state of an object that has never been written. */
    String initial();

    /**
     * Generates a write.
     *
     * @param number from 1 to {@value #WRITES_PER_KEY}, and unique among the writes to this key
     * @param lastRead the state that a client most recently read from this key
     */
    Request write(String key, int number, String lastRead, RandomGenerator random);

    /**
     * Applies a write to a state.
     *
     * @param result the result that the client received, or null if it is unknown
     * @return the next state, or null if a correct service could not return that result
     * @throws IllegalArgumentException if the request is not a write of this workload
     */
    @Nullable String apply(String state, Request write, @Nullable String result);
}
