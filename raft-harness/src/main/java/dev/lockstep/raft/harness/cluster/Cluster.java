package dev.lockstep.raft.harness.cluster;

import java.io.Closeable;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * The nodes of one run and the faults that can be injected into them.
 *
 * <p>One thread at a time changes the cluster. Any thread may call the queries, which must not wait
 * for a change, and {@link #close}. Link faults and clock offsets outlast a node's restart. Clients
 * are not affected by link faults. Undoing a fault that is not present does nothing.
 */
public interface Cluster extends Closeable {
    /** Returns the application that the nodes run. */
    Application application();

    /** Returns the names of all nodes, running or not. */
    List<String> nodes();

    /** Returns the address at which clients reach a node. It may change when the node restarts. */
    InetSocketAddress clientAddress(String node);

    /** Returns whether the node's process exists, even if it is paused. */
    boolean isRunning(String node);

    /**
     * Describes every exit so far that {@link #stop} or {@link #kill} did not cause, with the node
     * and its exit status. Exits of a process that was given {@link #failFsync} are left out.
     */
    List<String> unexpectedExits();

    /** Returns why a fault cannot be injected here, or empty if it can. */
    Optional<String> unsupported(Capability capability);

    /** Starts a node unless it is running. Does not wait until it is ready. */
    void start(String node) throws IOException, InterruptedException;

    /** Asks a node to shut down (SIGTERM), if it is running, and waits for its exit. */
    void stop(String node) throws IOException, InterruptedException;

    /** Kills a node (SIGKILL), if it is running, and waits for its exit. */
    void kill(String node) throws IOException, InterruptedException;

    /** Suspends a node's process. */
    void pause(String node) throws IOException, InterruptedException;

    /** Resumes a paused node. */
    void resume(String node) throws IOException, InterruptedException;

    /** Deletes the data of a node that is not running. */
    void wipe(String node) throws IOException, InterruptedException;

    /** Sets {@link NodeConfig#joining} for the node's later starts. It is false at first. */
    void setJoining(String node, boolean joining);

    /** Sets the version for the node's later starts. */
    void setVersion(String node, Version version);

    /** Drops the traffic from one node to another. */
    void cut(String from, String to) throws IOException, InterruptedException;

    /** Delays the traffic from one node to another. */
    void slow(String from, String to, Duration delay) throws IOException, InterruptedException;

    /** Silences a link's established connections without closing them. New connections work. */
    void halfOpen(String from, String to) throws IOException, InterruptedException;

    /** Removes all link faults. */
    void healLinks() throws IOException, InterruptedException;

    /** Sets the offset of a node's wall clock from real time. Zero restores the clock. */
    void setClockOffset(String node, Duration offset) throws IOException, InterruptedException;

    /** Makes writes to a running node's data directory fail with ENOSPC. */
    void fillDisk(String node) throws IOException, InterruptedException;

    /** Makes a running node's fsync calls fail with EIO. */
    void failFsync(String node) throws IOException, InterruptedException;

    /** Removes a node's disk faults. */
    void healDisk(String node) throws IOException, InterruptedException;

    /** Returns whether a node is running and serves a linearizable read. */
    default boolean isReady(String node) {
        try {
            return isRunning(node) && application().isReady(clientAddress(node));
        } catch (IOException unreachable) {
            return false;
        }
    }

    /** Returns a node's term if it responds and considers itself the leader. */
    default OptionalLong leaderTerm(String node) {
        try {
            return isRunning(node)
                    ? application().leaderTerm(clientAddress(node))
                    : OptionalLong.empty();
        } catch (IOException unreachable) {
            return OptionalLong.empty();
        }
    }

    /** Asks every node and returns the leader with the highest term, if there is one. */
    default Optional<String> leader() {
        Optional<String> leader = Optional.empty();
        long highestTerm = -1;
        for (String node : nodes()) {
            long term = leaderTerm(node).orElse(-1);
            if (term > highestTerm) {
                highestTerm = term;
                leader = Optional.of(node);
            }
        }
        return leader;
    }

    /** Kills the nodes and releases everything but their logs and local data. Idempotent. */
    @Override
    void close() throws IOException;
}
