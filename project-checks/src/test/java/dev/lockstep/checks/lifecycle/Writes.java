package dev.lockstep.checks.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.checks.lifecycle.Application.Counts;
import dev.lockstep.checks.lifecycle.Application.ReadAll;
import dev.lockstep.checks.lifecycle.Application.Write;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.node.RaftGroup;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;

/**
 * Remembers the outcome of every write, and checks the answers. Each write has its own key, which
 * starts with its group.
 */
final class Writes {
    private final Map<String, CompletableFuture<Outcome>> byKey = new LinkedHashMap<>();
    private final List<CompletableFuture<Boolean>> reads = new ArrayList<>();
    private final List<String> wrongAnswers = new CopyOnWriteArrayList<>();

    enum Outcome {
        ACKNOWLEDGED,
        NOT_DONE,
        UNKNOWN
    }

    CompletableFuture<Outcome> send(RaftGroup replica) {
        String key = replica.id().name() + "/" + byKey.size();
        CompletableFuture<Outcome> outcome = new CompletableFuture<>();
        byKey.put(key, outcome);
        CompletableFuture<?> unused =
                replica.typed(Application.CODECS)
                        .propose(new Write(key))
                        .thenAccept(result -> checkAnswer(replica, result, List.of(key)))
                        .whenComplete((result, failure) -> outcome.complete(outcomeOf(failure)));
        return outcome;
    }

    /** Sends a linearizable read, and completes with whether it was answered. */
    CompletableFuture<Boolean> read(RaftGroup replica) {
        List<String> acknowledged =
                byKey.keySet().stream()
                        .filter(key -> key.startsWith(replica.id().name() + "/"))
                        .filter(key -> byKey.get(key).getNow(null) == Outcome.ACKNOWLEDGED)
                        .toList();
        CompletableFuture<Boolean> answered =
                replica.typed(Application.CODECS)
                        .read(new ReadAll())
                        .thenAccept(state -> checkAnswer(replica, state, acknowledged))
                        .handle((result, failure) -> failure == null);
        reads.add(answered);
        return answered;
    }

    private void checkAnswer(RaftGroup replica, Counts answer, List<String> required) {
        Map<String, Long> counts = answer.byKey();
        Stream.concat(required.stream(), counts.keySet().stream())
                .filter(key -> counts.getOrDefault(key, 0L) != 1)
                .findFirst()
                .map(key -> replica.status().node() + " counts " + counts.get(key) + " for " + key)
                .ifPresent(wrongAnswers::add);
    }

    /** Describes each answer that lacked an acknowledged write, or did not count a write once. */
    List<String> wrongAnswers() {
        return wrongAnswers;
    }

    private static Outcome outcomeOf(Throwable failure) {
        if (failure == null) {
            return Outcome.ACKNOWLEDGED;
        }
        Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
        return cause instanceof NotDone ? Outcome.NOT_DONE : Outcome.UNKNOWN;
    }

    boolean haveEnded() {
        return byKey.values().stream().allMatch(CompletableFuture::isDone)
                && reads.stream().allMatch(CompletableFuture::isDone);
    }

    /** Returns the keys of the writes that ended without an acknowledgement. */
    List<String> failed() {
        return byKey.keySet().stream()
                .filter(key -> byKey.get(key).getNow(Outcome.ACKNOWLEDGED) != Outcome.ACKNOWLEDGED)
                .toList();
    }

    /** Checks a replica's state, which was read after all writes had ended. */
    void check(String group, String node, Counts state) {
        Map<String, Long> expected = new TreeMap<>();
        byKey.forEach(
                (key, future) -> {
                    Outcome outcome = future.join();
                    boolean applied =
                            outcome == Outcome.ACKNOWLEDGED
                                    || (outcome == Outcome.UNKNOWN
                                            && state.byKey().containsKey(key));
                    if (applied && key.startsWith(group + "/")) {
                        expected.put(key, 1L);
                    }
                });
        assertThat(state.byKey())
                .as("group %s on %s", group, node)
                .isNotEmpty()
                .isEqualTo(expected);
    }
}
