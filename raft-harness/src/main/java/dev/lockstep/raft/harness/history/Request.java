package dev.lockstep.raft.harness.history;

import java.util.List;

/**
 * Describes an operation on one object, independently of any protocol.
 *
 * @param workload the name of the workload that defines the function
 * @param key the object, which no other workload uses
 * @param function the action, such as {@value #READ} or {@code cas}
 * @param arguments the function's arguments
 */
public record Request(String workload, String key, String function, List<String> arguments) {
    /** The function that returns a whole object. Every workload has it. */
    public static final String READ = "read";

    /** Copies the arguments. */
    public Request {
        arguments = List.copyOf(arguments);
    }

    /** Returns a request with the given arguments. */
    public static Request of(String workload, String key, String function, String... arguments) {
        return new Request(workload, key, function, List.of(arguments));
    }

    /** Returns whether the function is {@value #READ}. */
    public boolean isRead() {
        return function.equals(READ);
    }

    @Override
    public String toString() {
        return (function + " " + key + " " + String.join(" ", arguments)).strip();
    }
}
