package dev.lockstep.raft.message;

import java.util.Collections;
import java.util.Map;
import java.util.TreeMap;

/**
 * Replies to a {@link RequestAttributes}.
 *
 * @param id the request's ID
 * @param attributes all of the sender's attributes, sorted by key
 */
public record AttributesReply(long id, Map<String, String> attributes) implements Message {
    public AttributesReply {
        attributes = Collections.unmodifiableMap(new TreeMap<>(attributes));
    }

    @Override
    public long term() {
        return 0;
    }
}
