package dev.lockstep.raft.core.progress;

/** Numbers a leader's heartbeats, so that a response proves which heartbeats it follows. */
public interface HeartbeatRounds {
    /** Returns the latest round, which heartbeats sent now carry. */
    long round();

    /** Starts a round. A response that carries it is to a heartbeat sent after this call. */
    void nextRound();
}
