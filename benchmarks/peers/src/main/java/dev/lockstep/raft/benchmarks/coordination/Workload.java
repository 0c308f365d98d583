package dev.lockstep.raft.benchmarks.coordination;

/** A closed loop of operations. */
interface Workload {
    /** Records operations until the window ends, then waits for those in flight. */
    void run(Window window) throws Exception;
}
