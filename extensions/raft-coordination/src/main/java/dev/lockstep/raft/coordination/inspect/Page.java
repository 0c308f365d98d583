package dev.lockstep.raft.coordination.inspect;

import java.util.List;

/**
 * A part of a sorted listing. Each page is a read of its own, so two pages may show different
 * moments.
 *
 * @param more whether items follow; request them after the name or ID of the last item
 */
public record Page<T>(List<T> items, boolean more) {
    public Page {
        items = List.copyOf(items);
    }
}
