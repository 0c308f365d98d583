package dev.lockstep.raft.client.routing;

import dev.lockstep.raft.client.wire.Address;
import dev.lockstep.raft.client.wire.Request;
import dev.lockstep.raft.client.wire.Response;
import dev.lockstep.raft.model.EventsCompacted;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.OutcomeUnknown;
import dev.lockstep.raft.model.Overloaded;
import dev.lockstep.raft.model.RaftException;
import dev.lockstep.raft.model.SessionExpired;
import dev.lockstep.raft.runtime.request.Reachability;
import dev.lockstep.raft.spi.ReadLevel;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Sends one group's calls, and retries them until their deadline. Runs on the event loop. */
final class GroupCalls implements Router.Listener {
    private static final long WINDOW_BYTES = ClientRuntime.MAX_PENDING_BYTES / 8;

    /** How long proposals on a host that has lost contact may hold up later ones. */
    private static final long ABANDON_MILLIS = 1000;

    /** A host retries session commands itself, so an unknown outcome that it repeats is final. */
    private static final int MAX_UNKNOWN_OUTCOMES = 3;

    private final String group;
    private final ClientRuntime client;
    private final Router router;
    private final GroupHistory history;
    private final OutageWarning outage;
    private final ProposalOrder proposals;

    /** The calls that have a deadline, oldest first. */
    private final Set<Call> timed = new LinkedHashSet<>();

    private final Set<Call> awaitingEvents = new LinkedHashSet<>();

    /** The calls, other than proposals, that wait for {@link #readWindow}, oldest first. */
    private final Set<Call> waiting = new TreeSet<>(Comparator.comparingLong(call -> call.order));

    /** The calls that are ready to be sent, and are neither urgent nor subject to a window. */
    private final Set<Call> waitingExempt = new LinkedHashSet<>();

    // A host queues commands and reads separately, so their response times are unrelated.
    private final CallWindow commandWindow;
    private final CallWindow readWindow;

    /** The unfinished urgent calls, oldest first. No window or order applies to them. */
    private final Set<Call> urgent = new LinkedHashSet<>();

    private final Set<Call> waitingUrgent = new LinkedHashSet<>();
    private final UrgentRoute urgentRoute;

    private long lastOrder;
    private long inFlightBytes;
    private long strandedMillis;
    private long missingMillis;
    private long sinceRecallMillis;

    GroupCalls(String group, ClientRuntime client) {
        this.group = group;
        this.client = client;
        proposals = new ProposalOrder(client.loop().nonces().next());
        history = client.history(group);
        commandWindow = new CallWindow(client.settings().timeout(), System.nanoTime());
        readWindow = new CallWindow(client.settings().timeout(), System.nanoTime());
        urgentRoute = new UrgentRoute(client);
        router = new Router(group, client, this);
        outage = new OutageWarning(group, router::warning);
    }

    Reachability.@Nullable Problem problem() {
        return timed.isEmpty() ? null : router.problem();
    }

    Set<Address> members() {
        return router.members();
    }

    /** Returns whether a call with a deadline is pending and has a host to go to. */
    boolean isBusy() {
        return !timed.isEmpty() && router.target() != null;
    }

    /** Returns whether the group is missing, and nothing waits for it or for a host's response. */
    boolean isObsolete() {
        return timed.isEmpty()
                && awaitingEvents.isEmpty()
                && router.isGroupMissing()
                && !router.isProbing();
    }

    void start(Call call) {
        NotDone refusal = history.refusalOfNew(call);
        if (refusal != null) {
            finish(call, new Response.Failure(refusal));
            return;
        }
        call.order = ++lastOrder;
        (call.awaitsEvents() ? awaitingEvents : timed).add(call);
        if (call.isUrgent()) {
            urgent.add(call);
        }
        if (call.isOrdered()) {
            proposals.add(call);
        } else {
            queueOf(call).add(call);
        }
        if (lastOrder == 1) {
            router.tick(0);
        }
        sendWaiting();
    }

    /** Returns where a call that has no order waits to be sent. */
    private Set<Call> queueOf(Call call) {
        if (call.isUrgent()) {
            return waitingUrgent;
        }
        return call.isWindowed() ? waiting : waitingExempt;
    }

    private CallWindow windowOf(Call call) {
        return call.isProposal() ? commandWindow : readWindow;
    }

    private void sendWaiting() {
        Connection target = router.target();
        if (target == null) {
            return;
        }
        while (!waitingUrgent.isEmpty()) {
            Call call = waitingUrgent.iterator().next();
            waitingUrgent.remove(call);
            sendChecked(call, urgentRoute.connectionTo(target));
        }
        while (target.isWritable() && !waitingExempt.isEmpty()) {
            Call call = waitingExempt.iterator().next();
            waitingExempt.remove(call);
            sendChecked(call, target);
        }
        boolean advanced = true;
        while (advanced) {
            advanced = sendOrRefuse(proposals.first(), target);
            advanced |= sendOrRefuse(waiting.isEmpty() ? null : waiting.iterator().next(), target);
        }
    }

    /** Returns whether the first call of a queue has left it. */
    private boolean sendOrRefuse(@Nullable Call call, Connection target) {
        if (call == null) {
            return false;
        }
        long now = System.nanoTime();
        CallWindow window = windowOf(call);
        boolean held =
                !target.isWritable() || inFlightBytes >= WINDOW_BYTES || !window.fits(call, now);
        if (window.hasWaitedTooLong(call, held, now)) {
            window.refused(now);
            fail(
                    call,
                    call.lastFailure instanceof Overloaded byHost ? byHost : window.refusal(group));
            return true;
        }
        boolean expired = now - call.startNanos >= client.settings().timeout().toNanos();
        if (held
                || expired
                || !(call.isProposal() ? proposals.next(target) != null : waiting.remove(call))) {
            return false;
        }
        sendChecked(call, target);
        return true;
    }

    private void sendChecked(Call call, Connection target) {
        if (call.isAbandoned()) {
            fail(call, abandoned());
        } else if (call.request.dataBytes() > target.maxRequestBytes()) {
            fail(
                    call,
                    new NotDone(
                            NotDone.Reason.TOO_LARGE,
                            "the payload of "
                                    + call.request.dataBytes()
                                    + " bytes exceeds the host's limit of "
                                    + target.maxRequestBytes()
                                    + " bytes (client-server.max-request-bytes), which is at most an eighth of its"
                                    + " heap. Split the payload, or raise that limit"));
        } else if (call.isTooLateToRetry(client.settings().timeout(), System::nanoTime)) {
            fail(call, Objects.requireNonNull(call.lastFailure));
        } else if (!call.isProposal() || call.isUrgent()) {
            send(call, call.request, target);
        } else if (proposals.isOvertaken(call)) {
            fail(call, overtaken(Objects.requireNonNull(call.lastFailure)));
        } else {
            send(call, proposals.sent(call), target);
        }
    }

    private static NotDone abandoned() {
        return new NotDone(NotDone.Reason.CLOSED, "the caller abandoned the call");
    }

    /**
     * CLOSED and HALTED describe one host, and would tell the caller that this client is unusable.
     */
    private static RaftException overtaken(RaftException last) {
        return last instanceof NotDone notDone
                        && (notDone.reason() == NotDone.Reason.CLOSED
                                || notDone.reason() == NotDone.Reason.HALTED)
                ? new NotDone(
                        NotDone.Reason.NO_LEADER,
                        "a later command overtook this one, which a host had refused: "
                                + last.getMessage())
                : last;
    }

    private void send(Call call, Request request, Connection connection) {
        if (!call.awaitsEvents()) {
            inFlightBytes += request.dataBytes();
        }
        if (call.isWindowed()) {
            windowOf(call).sent(call, System.nanoTime());
        }
        history.beforeSend(call, connection);
        call.connection = connection;
        call.requestId =
                connection.send(
                        request,
                        received -> {
                            Response response = client.keptOrRetried(call, received);
                            attemptEnded(call);
                            if (response instanceof Response.Failure failure) {
                                attemptFailed(call, failure, connection);
                            } else {
                                if (call.isOrdered()) {
                                    proposals.succeeded(call);
                                    strandedMillis = 0;
                                }
                                measure(call);
                                history.received(call, response);
                                finish(call, response);
                            }
                            sendWaiting();
                        });
    }

    private void measure(Call call) {
        if (call.isWindowed()) {
            windowOf(call).measure(call, System.nanoTime());
        }
    }

    private void attemptEnded(Call call) {
        call.connection = null;
        if (!call.awaitsEvents()) {
            inFlightBytes -= call.request.dataBytes();
        }
        if (call.isWindowed()) {
            windowOf(call).attemptEnded();
        }
        if (call.isOrdered()) {
            proposals.attemptEnded();
        }
    }

    private void attemptFailed(Call call, Response.Failure failure, Connection connection) {
        RaftException cause = failure.cause();
        if (call.otherReplicas == null) {
            call.lastFailure = cause;
            if (cause instanceof EventsCompacted) {
                call.otherReplicas = new ArrayDeque<>(router.members());
                call.otherReplicas.remove(connection.address());
            }
        }
        if (call.otherReplicas != null) {
            askOtherReplica(call, call.otherReplicas.poll());
            return;
        }
        boolean retry = failure.isRetryable();
        if (cause.mayHaveTakenEffect()) {
            mayHaveRun(call);
            call.unknownOutcomes += connection.isClosed() ? 0 : 1;
            retry =
                    !call.isPlainProposal()
                            && !(cause instanceof SessionExpired)
                            && call.unknownOutcomes < MAX_UNKNOWN_OUTCOMES;
        }
        if (connection.isClosed() || (retry && !(cause instanceof Overloaded))) {
            router.suspect();
        }
        if (!retry) {
            fail(call, cause);
        } else if (call.isRefusedForLong()) {
            windowOf(call).refused(System.nanoTime());
            if (call.isOrdered()) {
                proposals.endEpoch(0);
            }
            fail(call, cause);
        } else if (call.isOrdered()) {
            proposals.retry(call);
            client.ticker().speedUp();
        } else {
            client.loop()
                    .after(
                            call.backoffNanos(),
                            () -> {
                                if (!call.done) {
                                    queueOf(call).add(call);
                                    sendWaiting();
                                }
                            });
        }
        call.failures++;
    }

    /** Replicas retain different events: one that has restarted may have none. */
    private void askOtherReplica(Call call, @Nullable Address replica) {
        if (replica != null && call.request instanceof Request.NextEvents events) {
            send(
                    call,
                    new Request.NextEvents(group, events.prefix(), events.afterIndex(), true),
                    client.connection(replica));
        } else {
            fail(call, Objects.requireNonNull(call.lastFailure));
        }
    }

    private void withdraw(Call call) {
        if (call.connection != null) {
            call.connection.withdraw(call.requestId, call.awaitsEvents() || call.isProposal());
            mayHaveRun(call);
            attemptEnded(call);
        }
    }

    private void mayHaveRun(Call call) {
        call.mayHaveRun = true;
        if (call.isOrdered()) {
            proposals.mayHaveRun(call);
        }
    }

    /**
     * Ends a call in any state. The failure becomes an unknown outcome if an attempt may have run.
     */
    void fail(Call call, RaftException cause) {
        if (!call.done) {
            withdraw(call);
            queueOf(call).remove(call);
            proposals.remove(call);
            finish(call, new Response.Failure(call.outcome(cause)));
        }
    }

    private void finish(Call call, Response response) {
        call.done = true;
        (call.awaitsEvents() ? awaitingEvents : timed).remove(call);
        if (call.isUrgent()) {
            urgent.remove(call);
        }
        call.completion.accept(response);
    }

    private List<Call> all() {
        return Stream.concat(timed.stream(), awaitingEvents.stream()).toList();
    }

    @Override
    public void targetChanged() {
        commandWindow.hostChanged();
        readWindow.hostChanged();
        for (Call call : all()) {
            if (call.connection != null
                    && !call.connection.equals(router.target())
                    && !call.isPlainProposal()) {
                resend(call);
            }
        }
        sendWaiting();
    }

    @Override
    public void historyChanged() {
        for (Call call : all()) {
            NotDone refusal = history.refusalOfPending(call);
            if (refusal != null) {
                fail(call, refusal);
            } else if (call.connection != null && !call.isPlainProposal()) {
                resend(call); // a late response would be taken for one of the new history
            }
        }
    }

    @Override
    public void refused(RaftException cause) {
        all().forEach(call -> fail(call, cause));
    }

    void tick(long elapsedMillis) {
        long expiredNanos = System.nanoTime() - client.settings().timeout().toNanos();
        sendWaiting(); // a call that is held until its deadline fails as overloaded
        timed.stream()
                .takeWhile(call -> call.startNanos - expiredNanos <= 0)
                .toList()
                .forEach(this::expire);
        // Those in flight are among the oldest. Any other is checked before it is sent.
        timed.stream()
                .limit(2 * CallWindow.MAX_CALLS)
                .filter(Call::isAbandoned)
                .toList()
                .forEach(call -> fail(call, abandoned()));
        router.tick(elapsedMillis);
        outage.tick(
                elapsedMillis,
                router.target() != null,
                !timed.isEmpty() || !awaitingEvents.isEmpty());
        urgentRoute.tick(elapsedMillis, router.target(), hasLateUrgentCall());
        abandonStranded(elapsedMillis);
        recallDiverted(elapsedMillis);
        expireIfGroupIsMissing(elapsedMillis);
        sendWaiting();
    }

    private void expire(Call call) {
        if (call.connection != null) {
            measure(call);
        }
        fail(call, timeout(call));
    }

    private boolean hasLateUrgentCall() {
        return !urgent.isEmpty()
                && System.nanoTime() - urgent.iterator().next().startNanos > UrgentRoute.LATE_NANOS;
    }

    /** Calls for events wait out any outage, but not a misspelled or removed group. */
    private void expireIfGroupIsMissing(long elapsedMillis) {
        missingMillis =
                !awaitingEvents.isEmpty() && router.isGroupMissing()
                        ? missingMillis + elapsedMillis
                        : 0;
        if (missingMillis > client.settings().timeout().toMillis()) {
            missingMillis = 0;
            List.copyOf(awaitingEvents).forEach(call -> fail(call, timeout(call)));
        }
    }

    private NotDone timeout(Call call) {
        RaftException last = call.lastFailure;
        String message =
                "a request to group "
                        + group
                        + " timed out after "
                        + client.settings().timeout().toMillis()
                        + " ms: "
                        + router.diagnosis()
                        + (last == null ? "" : ". Last failure: " + last.getMessage());
        if (last instanceof Overloaded overloaded) {
            return new Overloaded(message, overloaded.retryAfter());
        }
        if (call.connection != null
                && call.request instanceof Request.Read read
                && read.level() instanceof ReadLevel.Sequential) {
            return new NotDone(NotDone.Reason.BEHIND, message);
        }
        // CLOSED and HALTED describe one host, and would tell the caller that this client is
        // unusable.
        boolean diskFull =
                last instanceof NotDone notDone && notDone.reason() == NotDone.Reason.DISK_FULL;
        return new NotDone(diskFull ? NotDone.Reason.DISK_FULL : NotDone.Reason.NO_LEADER, message);
    }

    /**
     * Gives up the proposals on a former host, which hold up all later ones. The host gets time to
     * respond, unless it is silent and the group has elected a leader without it.
     */
    private void abandonStranded(long elapsedMillis) {
        Connection busy = proposals.busyConnection();
        Connection target = router.target();
        if (busy == null || target == null || busy.equals(target) || !router.isCurrent(target)) {
            strandedMillis = 0;
            return;
        }
        router.probe(busy.address());
        strandedMillis += elapsedMillis;
        boolean vanished = busy.isSilent() && router.isInEarlierTerm(busy);
        if (vanished || (strandedMillis >= ABANDON_MILLIS && !router.isCurrent(busy))) {
            RaftException cause =
                    new OutcomeUnknown(
                            busy.address()
                                    + " lost contact with group "
                                    + group
                                    + " while the command was in flight; it may have taken effect");
            timed.stream()
                    .filter(
                            call ->
                                    call.isPlainProposal()
                                            && call.isOrdered()
                                            && call.connection != null)
                    .toList()
                    .forEach(call -> fail(call, cause));
        }
    }

    /** Takes back the calls that wait for events on another replica, if that has lost contact. */
    private void recallDiverted(long elapsedMillis) {
        sinceRecallMillis += elapsedMillis;
        if (sinceRecallMillis < ABANDON_MILLIS) {
            return;
        }
        sinceRecallMillis = 0;
        for (Call call : awaitingEvents) {
            if (call.otherReplicas != null
                    && call.connection != null
                    && call.connection.isReady()) {
                router.probe(call.connection.address());
                if (!router.isCurrent(call.connection)) {
                    resend(call);
                }
            }
        }
    }

    private void resend(Call call) {
        withdraw(call);
        call.otherReplicas = null;
        if (call.isProposal()) {
            proposals.retry(call);
            client.ticker().speedUp();
        } else {
            queueOf(call).add(call);
        }
    }
}
