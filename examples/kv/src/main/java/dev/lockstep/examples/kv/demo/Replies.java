package dev.lockstep.examples.kv.demo;

import dev.lockstep.examples.kv.store.Reply;
import java.util.List;
import java.util.Optional;

/** Extracts values from replies. */
final class Replies {
    private Replies() {}

    /** Returns a reply as readable text. */
    static String text(Reply reply) {
        if (reply instanceof Reply.Bulk bulk) {
            return bulk.bytes().asString();
        }
        if (reply instanceof Reply.Status status) {
            return status.text();
        }
        if (reply instanceof Reply.Failure failure) {
            return failure.text();
        }
        return reply instanceof Reply.Int number ? Long.toString(number.value()) : reply.toString();
    }

    /**
     * Looks up a field in an array of alternating names and values. Returns empty if it is missing
     * or nil.
     */
    static Optional<Reply> field(Reply reply, String name) {
        List<? extends Reply> all = reply instanceof Reply.Array many ? many.all() : List.of();
        for (int i = 0; i + 1 < all.size(); i += 2) {
            if (text(all.get(i)).equals(name)) {
                Reply value = all.get(i + 1);
                return value instanceof Reply.Nil ? Optional.empty() : Optional.of(value);
            }
        }
        return Optional.empty();
    }
}
