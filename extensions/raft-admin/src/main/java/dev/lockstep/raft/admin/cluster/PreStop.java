package dev.lockstep.raft.admin.cluster;

import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.node.EffectiveOptions;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.runtime.options.OptionText;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Delays a supervisor until this node is safe to stop. Callers need no credentials, so a wait
 * changes nothing in the host, and all callers share one series of surveys. Thread-safe.
 */
public final class PreStop {
    /** The route that waits. */
    public static final String PATH = "/pre-stop";

    /** The outcome on a host that is already closing. */
    public static final Outcome CLOSING = new Outcome(false, "the host is closing");

    /** The parameter in which a terminating node names itself when it asks for a report. */
    public static final String TERMINATING = "terminating";

    /** In an uninstallation, a peer may be gone for this long before this node's wait begins. */
    private static final long SKEW_NANOS = Duration.ofSeconds(10).toNanos();

    private static final long POLL_MILLIS = 500;

    /** Covers the time from the response until the application closes its host. */
    private static final long LEAVING_NANOS = Duration.ofSeconds(60).toNanos();

    private static final Logger LOG = LoggerFactory.getLogger(PreStop.class);

    private final RaftHost host;
    private final ClusterSurvey surveys;
    private final Executor executor;
    private final List<CompletableFuture<Outcome>> callers = new ArrayList<>();

    /** When each peer last said that it is terminating. */
    private final Map<String, Long> terminatingNanos = new HashMap<>();

    /** Not null while a survey is running or scheduled. */
    private @Nullable StopDecision decision;

    private long beganNanos;
    private long leavingUntilNanos = System.nanoTime();
    private String reason = "";

    /**
     * The end of a wait.
     *
     * @param timedOut whether a group still needs the node
     */
    public record Outcome(boolean timedOut, String reason) {}

    public PreStop(RaftHost host, ClusterSurvey surveys, Executor executor) {
        this.host = host;
        this.surveys = surveys;
        this.executor = executor;
    }

    /** Returns the phase to report to peers, or null if this node is not terminating. */
    public synchronized @Nullable StopPhase phase() {
        if (System.nanoTime() - leavingUntilNanos < 0) {
            return StopPhase.LEAVING;
        }
        return decision == null ? null : decision.phase();
    }

    /** Records the value of {@link #TERMINATING}. Only known peers count, which bounds the map. */
    public synchronized void peerTerminates(@Nullable String peer) {
        if (peer != null && host.peers().stream().anyMatch(node -> node.value().equals(peer))) {
            terminatingNanos.put(peer, System.nanoTime());
        }
    }

    /** Starts a wait. Cancelling the result ends it. */
    @SuppressWarnings("FutureReturnValueIgnored") // the callbacks cannot fail
    public synchronized CompletableFuture<Outcome> await(Duration timeout) {
        CompletableFuture<Outcome> caller = new CompletableFuture<>();
        CompletableFuture<Boolean> timer = after(timeout.toMillis());
        timer.thenRunAsync(() -> expire(caller, timeout), executor);
        callers.add(caller);
        caller.whenComplete(
                (outcome, cancelled) -> {
                    timer.cancel(false);
                    forgetEnded();
                });
        if (decision == null) {
            LOG.info("{}: waits up to {} s until it is safe to stop", node(), timeout.toSeconds());
            decision = new StopDecision(node(), longestElectionTimeout());
            surveys.isTerminating = true;
            beganNanos = System.nanoTime();
            reason = "its peers have not responded yet";
            poll();
        }
        return caller;
    }

    /** Ends all waits, because the host is closing. */
    public synchronized void close() {
        answer(CLOSING);
    }

    private synchronized void forgetEnded() {
        callers.removeIf(CompletableFuture::isDone);
    }

    @SuppressWarnings("FutureReturnValueIgnored") // fails only once the endpoint has closed
    private void poll() {
        surveys.next().whenCompleteAsync((survey, failure) -> evaluate(survey), executor);
    }

    @SuppressWarnings("FutureReturnValueIgnored") // fails only once the endpoint has closed
    private synchronized void evaluate(ClusterSurvey.@Nullable Survey survey) {
        if (decision == null || callers.isEmpty()) {
            end();
            return;
        }
        if (survey != null) {
            Duration elapsed = Duration.ofNanos(System.nanoTime() - beganNanos);
            Map<String, GroupSafety> groups = new HashMap<>(survey.groups());
            host.groups().stream()
                    .filter(PreStop::hasLostItsVote)
                    .forEach(group -> groups.remove(group.id().name()));
            terminatingNanos.values().removeIf(nanos -> System.nanoTime() - nanos > SKEW_NANOS);
            decision.heardFrom(terminatingNanos.keySet());
            StopDecision.Verdict verdict = decision.next(survey.reports(), groups, elapsed);
            if (verdict.stop()) {
                LOG.info("{}: may stop: {}", node(), verdict.reason());
                end();
                answer(new Outcome(false, verdict.reason()));
                return;
            }
            if (!verdict.reason().equals(reason)) {
                reason = verdict.reason();
                LOG.info("{}: waits before it stops: {}", node(), reason);
            }
        }
        after(POLL_MILLIS).thenRunAsync(this::poll, executor);
    }

    private void end() {
        decision = null;
        surveys.isTerminating = false;
    }

    private static boolean hasLostItsVote(RaftGroup group) {
        Fault fault = group.status().fault();
        return fault != null && fault.code() == Fault.Code.AMNESIA;
    }

    private synchronized void expire(CompletableFuture<Outcome> caller, Duration timeout) {
        if (!caller.isDone()) {
            LOG.warn(
                    "{}: is not safe to stop after {} s: {}. If it stops now, writes may pause until"
                            + " it or another voter is back",
                    node(),
                    timeout.toSeconds(),
                    reason);
            leavingUntilNanos = System.nanoTime() + LEAVING_NANOS;
            caller.complete(new Outcome(true, reason));
        }
    }

    private void answer(Outcome outcome) {
        leavingUntilNanos = System.nanoTime() + LEAVING_NANOS;
        List.copyOf(callers).forEach(caller -> caller.complete(outcome));
    }

    private static CompletableFuture<Boolean> after(long millis) {
        return new CompletableFuture<Boolean>()
                .completeOnTimeout(true, millis, TimeUnit.MILLISECONDS);
    }

    private Duration longestElectionTimeout() {
        EffectiveOptions options = host.options();
        return Stream.concat(Stream.of(options.values()), options.groups().values().stream())
                .map(values -> values.get("election-timeout"))
                .filter(Objects::nonNull)
                .map(OptionText::duration)
                .max(Duration::compareTo)
                .orElseThrow();
    }

    private String node() {
        return host.identity().node().toString();
    }
}
