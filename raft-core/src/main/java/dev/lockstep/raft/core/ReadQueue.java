package dev.lockstep.raft.core;

import dev.lockstep.raft.core.event.Ticket;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * The reads that wait for a quorum to confirm the leader (§6.4). Reads that arrive between two drains share a round, which only responses to later heartbeats can confirm. Rounds and read indexes are valid for one leadership only.
 */
final class ReadQueue {
    /**
     * Reads beyond this limit are refused, so a leader that cannot commit does not accumulate them.
     */
    static final int MOST_WAITING = 10_000;

    private final ArrayDeque<Sealed> sealed = new ArrayDeque<>(1);
    private List<Ticket> fresh = new ArrayList<>();
    private long round;

    /**
     * The reads of one round, and the commit index when its heartbeats were sent.
     */
    record Sealed(long round, long index, List<Ticket> reads) {}

    void add(Ticket read) {
        fresh.add(read);
    }

    boolean isFull() {
        return fresh.size() + sealed.size() >= MOST_WAITING;
    }

    boolean hasFresh() {
        return !fresh.isEmpty();
    }

    long round() {
        return round;
    }

    /**
     * Assigns all new reads to a new round.
     */
    void seal(long commitIndex) {
        round++;
        sealed.addLast(new Sealed(round, commitIndex, fresh));
        fresh = new ArrayList<>();
    }

    void nextRound() {
        round++;
    }

    /**
     * Removes the confirmed rounds and passes them to the reader.
     */
    void confirmed(long upToRound, Consumer<Sealed> reader) {
        while (!sealed.isEmpty() && sealed.peekFirst().round() <= upToRound) {
            reader.accept(sealed.removeFirst());
        }
    }

    boolean isEmpty() {
        return fresh.isEmpty() && sealed.isEmpty();
    }

    boolean isWaiting() {
        return !sealed.isEmpty();
    }

    /**
     * Removes and returns all reads.
     */
    List<Ticket> abandon() {
        List<Ticket> all = new ArrayList<>();
        for (Sealed waiting : sealed) {
            all.addAll(waiting.reads());
        }
        all.addAll(fresh);
        sealed.clear();
        fresh = new ArrayList<>();
        return all;
    }
}
