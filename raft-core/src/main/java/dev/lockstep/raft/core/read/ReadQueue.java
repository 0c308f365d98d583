package dev.lockstep.raft.core.read;

import dev.lockstep.raft.core.event.Ticket;
import dev.lockstep.raft.core.progress.HeartbeatRounds;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * The reads that wait for a quorum to confirm the leader (§6.4). Reads that arrive between two
 * drains share a round, which only responses to later heartbeats can confirm. Rounds and read
 * indexes are valid for one leadership only.
 */
public final class ReadQueue implements HeartbeatRounds {
    /**
     * Reads beyond this limit are refused, so a leader that cannot commit does not accumulate them.
     */
    public static final int MAX_WAITING = 10_000;

    private final ArrayDeque<Sealed> sealed = new ArrayDeque<>(1);
    private List<Ticket> fresh = new ArrayList<>();
    private long round;

    /** The reads of one round, and the commit index when its heartbeats were sent. */
    public record Sealed(long round, long index, List<Ticket> reads) {}

    public void add(Ticket read) {
        fresh.add(read);
    }

    boolean isFull() {
        return fresh.size() + sealed.size() >= MAX_WAITING;
    }

    public boolean hasFresh() {
        return !fresh.isEmpty();
    }

    @Override
    public long round() {
        return round;
    }

    /** Assigns all new reads to a new round. */
    public void seal(long commitIndex) {
        assert sealed.isEmpty() || sealed.getLast().index() <= commitIndex
                : "read index went back from " + sealed.getLast().index() + " to " + commitIndex;
        round++;
        sealed.addLast(new Sealed(round, commitIndex, fresh));
        fresh = new ArrayList<>();
    }

    @Override
    public void nextRound() {
        round++;
    }

    /** Removes the confirmed rounds and passes them to the reader. */
    public void confirmed(long upToRound, Consumer<Sealed> reader) {
        while (!sealed.isEmpty() && sealed.peekFirst().round() <= upToRound) {
            reader.accept(sealed.removeFirst());
        }
    }

    public boolean isEmpty() {
        return fresh.isEmpty() && sealed.isEmpty();
    }

    public boolean isWaiting() {
        return !sealed.isEmpty();
    }

    /** Removes and returns all reads. */
    public List<Ticket> abandon() {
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
