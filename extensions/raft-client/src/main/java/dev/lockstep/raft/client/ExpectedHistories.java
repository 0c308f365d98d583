package dev.lockstep.raft.client;

import dev.lockstep.raft.client.wire.Request;
import dev.lockstep.raft.model.NotDone;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;

/** The history that one connection's client expects of each group. Runs on the event loop. */
final class ExpectedHistories {
    private static final int MAX_GROUPS = 100_000;

    private final Map<String, UUID> expected = new HashMap<>();

    /** Records an expectation, also for a group that is not open: it may be created later. */
    void record(Request.Describe request) {
        if (request.expected() != null) {
            expected.put(request.group(), request.expected());
            if (expected.size() > MAX_GROUPS) {
                throw new IllegalArgumentException("it uses more than " + MAX_GROUPS + " groups");
            }
        }
    }

    /** Throws a retryable failure, after which the client probes and so learns of the change. */
    void check(String group, ServedGroup served) {
        UUID history = expected.get(group);
        if (history != null && !history.equals(served.history())) {
            throw new NotDone(
                    NotDone.Reason.NO_LEADER,
                    served.status().node()
                            + " does not have history "
                            + history
                            + " of group "
                            + group
                            + "; nothing was done");
        }
    }
}
