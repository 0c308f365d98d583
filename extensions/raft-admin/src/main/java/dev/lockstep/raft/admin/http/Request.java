package dev.lockstep.raft.admin.http;

import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** A complete request that has passed the access checks. */
public record Request(Map<String, List<String>> query, String body) {
    /** Returns the first value of a query parameter. */
    public @Nullable String parameter(String name) {
        List<String> values = query.get(name);
        return values == null ? null : values.get(0);
    }
}
