package dev.lockstep.raft.testkit.scenario;

/** Runs the commands of one scenario in order, on one thread, and keeps that scenario's state. */
@FunctionalInterface
public interface ScenarioInterpreter {
    /**
     * Runs one command.
     *
     * @return the output lines without a trailing newline; may be empty
     * @throws IllegalArgumentException if the command is invalid
     */
    String run(Command command);
}
