package dev.lockstep.examples.kv;

import dev.lockstep.raft.model.Payload;
import java.util.concurrent.ScheduledExecutorService;

/**
 * The state of one client. Confined to the connection's event loop unless noted otherwise.
 */
final class Session {
    static final long UNKNOWN = -1;

    private final long id;
    private final NodeFacts facts;
    private final ScheduledExecutorService loop;
    private Payload name = Payload.EMPTY;

    /**
     * Written by the thread that completes a write, before the reply is sent. Read by later requests.
     */
    private volatile long lastWrite;

    private volatile boolean ended;

    /**
     * @param loop the connection's event loop
     */
    Session(long id, NodeFacts facts, ScheduledExecutorService loop) {
        this.id = id;
        this.facts = facts;
        this.loop = loop;
    }

    long id() {
        return id;
    }

    NodeFacts facts() {
        return facts;
    }

    ScheduledExecutorService loop() {
        return loop;
    }

    /**
     * Returns the log index of the client's last write: 0 if there was none, or {@link #UNKNOWN} if its outcome is unknown.
     */
    long lastWrite() {
        return lastWrite;
    }

    void wrote(long index) {
        lastWrite = index;
    }

    void lostWrite() {
        lastWrite = UNKNOWN;
    }

    /**
     * Returns whether the client has disconnected. Callable from any thread.
     */
    boolean hasEnded() {
        return ended;
    }

    void end() {
        ended = true;
    }

    /**
     * Returns the client's name, which is empty until set.
     */
    Payload name() {
        return name;
    }

    /**
     * Sets the client's name.
     * @throws Refusal if it contains spaces or special characters, which would break client listings
     */
    void rename(Payload wanted) {
        for (int i = 0; i < wanted.size(); i++) {
            if (wanted.byteAt(i) < '!' || wanted.byteAt(i) > '~') {
                throw new Refusal(
                        "ERR Client names cannot contain spaces, newlines or special characters.");
            }
        }
        name = wanted;
    }
}
