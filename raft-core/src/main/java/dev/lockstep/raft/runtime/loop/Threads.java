package dev.lockstep.raft.runtime.loop;

import dev.lockstep.raft.concurrent.PlatformThread;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.spi.EventLoop;
import dev.lockstep.raft.spi.Workers;

/** The production {@link Workers}: one thread per loop, named after the loop and the node. */
public final class Threads implements Workers {
    private static final String APPLY_PREFIX = "apply-";

    private final NodeId node;

    public Threads(NodeId node) {
        this.node = node;
    }

    @Override
    public EventLoop loop(String name) {
        return new ThreadLoop(nameOf(name, node));
    }

    public static Thread startDaemon(String name, Runnable task) {
        Thread thread = PlatformThread.newDaemon(name, task);
        thread.start();
        return thread;
    }

    /** Returns the name of a loop's thread. */
    public static String nameOf(String loop, NodeId node) {
        return "lockstep-" + loop + "-" + node;
    }

    public static String applyLoopName(int number) {
        return APPLY_PREFIX + number;
    }

    public static boolean isApplyLoop(String name) {
        return name.startsWith(APPLY_PREFIX);
    }
}
