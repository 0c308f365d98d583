package dev.lockstep.raft.spring;

/** Creates threads with the caller's context class loader but none of its thread locals. */
final class StarterThreads {
    private StarterThreads() {}

    static Thread create(Runnable task, String name) {
        Thread thread = new Thread(null, task, name, 0, false);
        // Later JDKs than 17 give such a thread the system class loader.
        thread.setContextClassLoader(Thread.currentThread().getContextClassLoader());
        return thread;
    }
}
