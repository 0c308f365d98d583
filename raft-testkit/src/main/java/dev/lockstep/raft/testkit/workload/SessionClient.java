package dev.lockstep.raft.testkit.workload;

import dev.lockstep.raft.model.SessionId;
import dev.lockstep.raft.testkit.engine.VirtualTime;
import dev.lockstep.raft.testkit.host.SimulatedCluster;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A client with several commands in flight in one session, each in its own lane. It opens a new
 * session when the current one expires.
 */
final class SessionClient<I, O> {
    private final List<SessionLane<I, O>> lanes = new ArrayList<>();
    private final VirtualTime time;
    private @Nullable SessionId session;
    private long sequence;
    private boolean opening;

    SessionClient(SimulatedCluster cluster, Workload<I, O> workload) {
        this.time = cluster.time();
        for (int i = 0; i < workload.setup().window(); i++) {
            lanes.add(new SessionLane<>(this, cluster, workload, workload.nextClient()));
        }
    }

    void start() {
        lanes.forEach(SessionLane::start);
    }

    /** Stops new requests and retries. */
    void stop() {
        lanes.forEach(SessionLane::stop);
    }

    /** Describes the outstanding requests. */
    Stream<String> waiting() {
        return lanes.stream().map(SessionLane::waitingFor).filter(Objects::nonNull);
    }

    /** Returns the open session, or null. */
    @Nullable SessionId session() {
        return session;
    }

    /** Claims the job of opening a session; returns false if another lane has it. */
    boolean mayOpen() {
        boolean may = !opening;
        opening = true;
        return may;
    }

    void openingIsOver() {
        opening = false;
    }

    void opened(SessionId id) {
        time.sometimes().hit("session opened");
        session = id;
        sequence = 0;
    }

    void expired(SessionId id) {
        if (id.equals(session)) {
            session = null;
        }
    }

    long nextSequence() {
        return ++sequence;
    }

    /** Returns the sequence number below which the group may discard results. */
    long lowestUnanswered(SessionId of) {
        return lanes.stream().mapToLong(lane -> lane.waitsFor(of)).min().orElseThrow();
    }
}
