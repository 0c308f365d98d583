package dev.lockstep.examples.kv.server;

import dev.lockstep.examples.kv.protocol.ClientRequest;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The requests of one connection that wait for a batch, in arrival order. Not thread-safe.
 *
 * <p>One read from a socket can hold thousands of requests, and each needs a reply even if memory
 * is full. A refused request therefore takes one byte. To keep the order, the requests after it are
 * refused too, until the queue is empty.
 */
final class RequestQueue {
    /** A refusal keeps the command's name only if it affects a transaction. */
    private static final List<ClientRequest> REFUSALS =
            Stream.of("", "watch", "multi", "exec", "discard")
                    .<ClientRequest>map(name -> new ClientRequest.Unbuffered(name, 0))
                    .toList();

    private final ArrayDeque<ClientRequest> accepted = new ArrayDeque<>();
    private long acceptedBytes;

    /** Indexes into {@link #REFUSALS}, which follow the accepted requests. */
    private final StringBuilder refused = new StringBuilder(0);

    private int nextRefused;

    /** A protocol error, which is the last request of its connection. */
    private @Nullable ClientRequest last;

    void add(ClientRequest request) {
        if (request instanceof ClientRequest.ProtocolError) {
            last = request;
        } else if (isRefusing()) {
            refuse(request);
        } else {
            accepted.add(request);
            acceptedBytes += request.memoryBytes();
        }
    }

    void refuse(ClientRequest request) {
        String command = request.command();
        int index = REFUSALS.size() - 1;
        while (index > 0 && !REFUSALS.get(index).command().equals(command)) {
            index--;
        }
        refused.append((char) index);
    }

    boolean isRefusing() {
        return !refused.isEmpty();
    }

    /** Returns the oldest request. The queue must not be empty. */
    ClientRequest element() {
        if (!accepted.isEmpty()) {
            return accepted.element();
        }
        return isRefusing()
                ? REFUSALS.get(refused.charAt(nextRefused))
                : Objects.requireNonNull(last);
    }

    ClientRequest remove() {
        ClientRequest oldest = element();
        if (!accepted.isEmpty()) {
            acceptedBytes -= accepted.remove().memoryBytes();
        } else if (!isRefusing()) {
            last = null;
        } else if (++nextRefused == refused.length()) {
            clearRefused();
        }
        return oldest;
    }

    int size() {
        return accepted.size() + refused.length() - nextRefused + (last == null ? 0 : 1);
    }

    boolean isEmpty() {
        return size() == 0;
    }

    long memoryBytes() {
        return acceptedBytes + refused.capacity();
    }

    void clear() {
        accepted.clear();
        acceptedBytes = 0;
        clearRefused();
        last = null;
    }

    private void clearRefused() {
        refused.setLength(0);
        refused.trimToSize();
        nextRefused = 0;
    }
}
