package dev.lockstep.raft.runtime.request;

import dev.lockstep.raft.model.ReplicaId;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A hash table of the forwarded attempts that await a reply, by ID. An attempt is its own node, so
 * the table allocates no key and no entry. IDs are consecutive and need no mixing.
 */
final class AwaitedAttempts {
    private static final @Nullable Attempt[] NO_BUCKETS = new Attempt[1];
    private static final int MIN_BUCKETS = 4;

    private @Nullable Attempt[] buckets = NO_BUCKETS;
    private int size;

    /** One attempt to forward a proposal. */
    static final class Attempt {
        final long id;
        final ReplicaId leader;
        final Proposal proposal;

        /** The term in which it was sent. The same leader in a later term may have restarted. */
        private final long term;

        /** A reply deadline that is not queued yet, or {@code Long.MAX_VALUE}. */
        long unqueuedNanos = Long.MAX_VALUE;

        private @Nullable Attempt next;

        Attempt(ReplicaId leader, long term, Proposal proposal) {
            this.id = proposal.id;
            this.leader = leader;
            this.term = term;
            this.proposal = proposal;
        }

        boolean isFor(@Nullable ReplicaId present, long presentTerm) {
            return leader.equals(present) && term == presentTerm;
        }
    }

    int size() {
        return size;
    }

    /** Adds an attempt whose ID is not in the table. */
    void add(Attempt attempt) {
        if (size == 0) {
            buckets = new Attempt[MIN_BUCKETS];
        } else if (size == buckets.length) {
            grow();
        }
        link(attempt);
        size++;
    }

    private void grow() {
        @Nullable Attempt[] old = buckets;
        buckets = new Attempt[4 * old.length];
        for (Attempt first : old) {
            for (Attempt each = first; each != null; ) {
                Attempt next = each.next;
                link(each);
                each = next;
            }
        }
    }

    private void link(Attempt attempt) {
        int bucket = bucketOf(attempt.id);
        attempt.next = buckets[bucket];
        buckets[bucket] = attempt;
    }

    @Nullable Attempt get(long id) {
        Attempt found = buckets[bucketOf(id)];
        while (found != null && found.id != id) {
            found = found.next;
        }
        return found;
    }

    /** Removes the attempt with the given ID, and returns whether there was one. */
    boolean remove(long id) {
        int bucket = bucketOf(id);
        Attempt before = null;
        for (Attempt each = buckets[bucket]; each != null; before = each, each = each.next) {
            if (each.id == id) {
                if (before == null) {
                    buckets[bucket] = each.next;
                } else {
                    before.next = each.next;
                }
                each.next = null;
                if (--size == 0) {
                    clear();
                }
                return true;
            }
        }
        return false;
    }

    /** Returns a copy of the attempts, in no particular order. */
    List<Attempt> toList() {
        List<Attempt> all = new ArrayList<>(size);
        for (Attempt first : buckets) {
            for (Attempt each = first; each != null; each = each.next) {
                all.add(each);
            }
        }
        return all;
    }

    void clear() {
        buckets = NO_BUCKETS;
        size = 0;
    }

    private int bucketOf(long id) {
        return (int) id & (buckets.length - 1);
    }
}
