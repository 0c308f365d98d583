package dev.lockstep.raft.runtime.proposal;

import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Requests that await a reply, by unique ID and in the order in which they were sent. Replies
 * nearly always arrive in that order, so requests wait in a queue, and enter a hash table only when
 * a lookup has to go past the queue's head. Not thread-safe.
 */
final class AwaitedReplies<T extends AwaitedReplies.Request<T>> {
    /** The requests that were sent before all queued ones. */
    private Map<Long, T> indexed = Collections.emptyMap();

    private @Nullable T head;
    private @Nullable T tail;
    private int size;

    /** A request, which holds its own link of the queue. */
    abstract static class Request<T> {
        final long id;
        @Nullable T next;

        Request(long id) {
            this.id = id;
        }
    }

    void add(T request) {
        if (tail == null) {
            head = request;
        } else {
            tail.next = request;
        }
        tail = request;
        size++;
    }

    @Nullable T get(long id) {
        if (head != null && head.id == id) {
            return head;
        }
        if (!indexed.containsKey(id)) {
            indexQueued();
        }
        return indexed.get(id);
    }

    /** Removes a request, and returns whether it was awaited. */
    boolean remove(long id) {
        if (get(id) == null) {
            return false;
        }
        if (head != null && head.id == id) {
            dequeue(head);
        } else if (indexed.size() == 1) {
            indexed = Collections.emptyMap(); // frees the table of a burst
        } else {
            indexed.remove(id);
        }
        size--;
        return true;
    }

    /** Returns the requests, oldest first. The result is valid until the next change. */
    Collection<T> values() {
        indexQueued();
        return indexed.values();
    }

    int size() {
        return size;
    }

    private void indexQueued() {
        if (head != null && indexed.isEmpty()) {
            indexed = new LinkedHashMap<>();
        }
        for (T first = head; first != null; first = head) {
            indexed.put(first.id, first);
            dequeue(first);
        }
    }

    private void dequeue(T first) {
        head = first.next;
        first.next = null; // or it would keep all later requests reachable
        if (head == null) {
            tail = null;
        }
    }
}
