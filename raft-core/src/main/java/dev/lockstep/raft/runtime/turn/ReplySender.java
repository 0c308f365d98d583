package dev.lockstep.raft.runtime.turn;

import dev.lockstep.raft.core.event.Ticket;
import dev.lockstep.raft.message.ProposalReply.Outcome;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.runtime.logging.Loggers;
import dev.lockstep.raft.runtime.loop.HostResults;
import dev.lockstep.raft.runtime.loop.JvmErrors;
import dev.lockstep.raft.runtime.loop.MessageSender;
import dev.lockstep.raft.runtime.loop.Throwables;
import dev.lockstep.raft.runtime.options.OptionsSource;
import dev.lockstep.raft.runtime.request.ReplyCompletion;
import dev.lockstep.raft.runtime.request.ReplyCompletion.Reply;
import dev.lockstep.raft.runtime.result.ResultAccount;
import dev.lockstep.raft.spi.EventLoop;
import dev.lockstep.raft.spi.MemoryUse;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Sends replies to requests that other replicas forwarded. A command without a session is never
 * retried, so a reply that the transport refuses is kept and resent until the requester's timeout
 * has passed. Results are charged to the requester's account, which slows its further commands.
 * Confined to the core loop unless noted.
 */
public final class ReplySender {
    /** An upper bound on the size of a reply without its result. */
    private static final int REPLY_OVERHEAD_BYTES = 4096;

    /** The heap that a queued reply needs beyond its result. */
    private static final int QUEUED_BYTES = 128;

    /** The transport's queue empties within milliseconds on a healthy link. */
    private static final Duration LARGE_RESULT_PAUSE = Duration.ofMillis(2);

    /** Bounds the memory for urgent requests that get no reply. */
    private static final int MAX_URGENT = 4096;

    private static final Logger LOG = Loggers.of(ReplySender.class);

    private final CoreLoop loop;
    private final HostResults results;
    private final GroupTurn turn;
    private final OptionsSource source;
    private final LongSupplier term;
    private final MessageSender network;

    /** Replies that the transport refused, urgent and then oldest first. No queue is empty. */
    private Map<ReplicaId, ArrayDeque<Unsent>> unsent = Collections.emptyMap();

    /** The urgent requests that await a reply, oldest first. Null until there has been one. */
    private @Nullable Set<Ticket> urgent;

    /** The replies that wait for the core loop, or null. Guarded by this. */
    private @Nullable List<Posted> posted;

    private boolean closed;

    private record Posted(ReplicaId to, ResultAccount account, Reply reply) {
        boolean isLarge() {
            return reply.result().size() > ResultAccount.SMALL_BYTES;
        }
    }

    private record Unsent(Reply reply, long untilNanos) {
        long bytes() {
            return QUEUED_BYTES + (long) reply.result().size();
        }
    }

    /**
     * Creates the sender for one replica.
     *
     * @param term supplies the current term; replies are dropped while it is 0
     */
    public ReplySender(
            CoreLoop loop,
            HostResults results,
            GroupTurn turn,
            OptionsSource source,
            LongSupplier term,
            MessageSender network) {
        this.loop = loop;
        this.results = results;
        this.turn = turn;
        this.source = source;
        this.term = term;
        this.network = network;
    }

    /**
     * Returns a completion, usable on any thread, that replies to the request with the given ID.
     */
    public ReplyCompletion to(ReplicaId requester, long id) {
        ResultAccount account = results.of(requester.node());
        return new ReplyCompletion(
                id, account, reply -> post(new Posted(requester, account, reply)));
    }

    /** Lets the reply to a request pass the queued ones. */
    public void markUrgent(ReplicaId requester, long id) {
        if (urgent == null) {
            urgent = new LinkedHashSet<>();
        }
        if (urgent.add(new Ticket(requester, id)) && urgent.size() > MAX_URGENT) {
            urgent.remove(urgent.iterator().next());
        }
    }

    /** Queues a reply. Only the first of a batch posts a task to the core loop. Thread-safe. */
    private void post(Posted added) {
        if (added.isLarge()) {
            added.account.charge(added.reply.result().size());
        }
        if (startsBatch(added)) {
            turn.post(this::sendPosted);
        }
    }

    private synchronized boolean startsBatch(Posted added) {
        if (posted == null) {
            posted = new ArrayList<>();
        }
        posted.add(added);
        return posted.size() == 1;
    }

    private synchronized List<Posted> takePosted() {
        List<Posted> taken = Objects.requireNonNull(posted);
        posted = null;
        return taken;
    }

    private void sendPosted() {
        for (Posted each : takePosted()) {
            try {
                send(each.to, each.reply);
            } catch (Throwable e) { // the other replies must still be sent
                JvmErrors.rethrow(e);
                Throwables.log(LOG, "Sending a reply to {} failed; this is a bug", each.to, e);
            } finally {
                if (each.isLarge()) {
                    each.account.release(each.reply.result().size());
                }
            }
        }
    }

    private void send(ReplicaId to, Reply reply) {
        boolean isUrgent =
                urgent != null && !urgent.isEmpty() && urgent.remove(new Ticket(to, reply.id()));
        boolean waits =
                (!isUrgent && !unsent.isEmpty() && unsent.containsKey(to)) || !trySend(to, reply);
        if (waits && !closed && mayKeep(to, reply)) {
            Unsent kept =
                    new Unsent(
                            limitSize(reply),
                            loop.clock().nanoTime() + source.options().proposalTimeout().toNanos());
            boolean isFirst = unsent.isEmpty();
            if (isFirst) {
                unsent = new HashMap<>();
            }
            ArrayDeque<Unsent> queue = unsent.computeIfAbsent(to, other -> new ArrayDeque<>());
            if (isUrgent) {
                queue.addFirst(kept);
            } else {
                queue.addLast(kept);
            }
            results.of(to.node()).charge(kept.bytes());
            if (isFirst) {
                scheduleResend(); // must follow the insert: the delay depends on the recipients
            }
        }
    }

    /**
     * A large result was bounded before it was built. Other replies are dropped only if a peer
     * keeps sending requests, takes no reply, and the host has no memory left for results.
     */
    private boolean mayKeep(ReplicaId to, Reply reply) {
        return reply.result().size() > ResultAccount.SMALL_BYTES
                || loop.budget().freeBytes(MemoryUse.RESULTS) > 0
                || results.of(to.node()).bytes() < loop.budget().usedBytes(MemoryUse.RESULTS) / 2;
    }

    private boolean trySend(ReplicaId to, Reply reply) {
        return term.getAsLong() == 0 || network.sendSoon(to, reply.in(term.getAsLong()));
    }

    /** Replaces a reply that exceeds the transport's limit and could never be sent. */
    private Reply limitSize(Reply reply) {
        long limit = loop.maxMessageBytes() - REPLY_OVERHEAD_BYTES;
        if (reply.result().size() <= limit) {
            return reply;
        }
        return new Reply(
                reply.id(),
                Outcome.UNKNOWN,
                reply.index(),
                Payload.of(
                        "the command has taken effect, but its result of "
                                + reply.result().size()
                                + " bytes is too large to be sent to another host: the "
                                + "transport's limit is "
                                + limit));
    }

    private void scheduleResend() {
        Duration pause = source.options().electionTimeout();
        if (hasPending()) {
            pause =
                    hasLargeResult()
                            ? LARGE_RESULT_PAUSE
                            : source.options().heartbeatInterval().dividedBy(2);
        }
        EventLoop.Cancellation unused =
                turn.at(loop.clock().nanoTime() + pause.toNanos(), this::resend);
    }

    private boolean hasLargeResult() {
        return unsent.values().stream()
                .anyMatch(
                        queue ->
                                queue.getFirst().reply().result().size()
                                        > ResultAccount.SMALL_BYTES);
    }

    private void resend() {
        long now = loop.clock().nanoTime();
        unsent.entrySet().removeIf(each -> trySendAll(each.getKey(), each.getValue(), now));
        if (!unsent.isEmpty()) {
            scheduleResend();
        }
    }

    private boolean trySendAll(ReplicaId to, ArrayDeque<Unsent> waiting, long nowNanos) {
        for (Unsent next = waiting.peek(); next != null; next = waiting.peek()) {
            if (next.untilNanos() - nowNanos > 0 && !trySend(to, next.reply())) {
                return false;
            }
            waiting.remove();
            results.of(to.node()).release(next.bytes());
        }
        return true;
    }

    /** Returns whether a reply is queued for a connected peer. */
    public boolean hasPending() {
        Map<NodeId, Boolean> connections = loop.peers().states();
        return unsent.keySet().stream()
                .anyMatch(to -> connections.getOrDefault(to.node(), Boolean.FALSE));
    }

    /** Drops the queued replies. Later replies are sent without retries. */
    public void close() {
        closed = true;
        unsent.forEach(
                (to, queue) ->
                        results.of(to.node())
                                .release(queue.stream().mapToLong(Unsent::bytes).sum()));
        unsent = Collections.emptyMap();
    }
}
