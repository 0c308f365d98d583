package dev.lockstep.raft.harness.coordination;

import dev.lockstep.raft.harness.history.Call;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;

/** The successful acquisitions of one lock, by token. */
final class Grants {
    private final ScenarioVerdict verdict;

    /** For each token, the earliest response that carried it or a higher one. */
    private final NavigableMap<Long, Call> earliestGrant = new TreeMap<>();

    /** Indexes the acquisitions, and reports a token that repeats or falls. */
    Grants(List<Call> acquires, ScenarioVerdict verdict) {
        this.verdict = verdict;
        NavigableMap<Long, Call> grants = new TreeMap<>();
        for (Call acquire : acquires) {
            Call other =
                    grants.put(
                            ScenarioVerdict.number(acquire.response().value(), acquire), acquire);
            if (other != null) {
                verdict.violated("a token was granted twice", acquire, other);
            }
        }
        Call earliest = null;
        for (Map.Entry<Long, Call> entry : grants.descendingMap().entrySet()) {
            Call acquire = entry.getValue();
            if (earliest == null || acquire.endNanos() < earliest.endNanos()) {
                earliest = acquire;
            } else if (earliest.endNanos() < acquire.startNanos()) {
                verdict.violated("a later acquire received a lower token", acquire, earliest);
            }
            earliestGrant.put(entry.getKey(), earliest);
        }
    }

    int size() {
        return earliestGrant.size();
    }

    /** Returns a call's argument, and reports it unless it is one of these tokens. */
    long tokenOf(Call call) {
        long token = ScenarioVerdict.number(ScenarioVerdict.argument(call), call);
        if (!earliestGrant.containsKey(token)) {
            verdict.violated("a token was used that was never granted", call);
        }
        return token;
    }

    /** Returns a grant with a higher token that arrived before a holder saw its own still held. */
    Optional<Call> overlapping(long token, Call belief) {
        return Optional.ofNullable(earliestGrant.higherEntry(token))
                .map(Map.Entry::getValue)
                .filter(
                        successor ->
                                belief.response().value().equals("held")
                                        && successor.endNanos() < belief.startNanos());
    }
}
