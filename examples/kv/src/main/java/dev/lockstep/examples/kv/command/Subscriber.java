package dev.lockstep.examples.kv.command;

import dev.lockstep.examples.kv.notification.Notification;
import dev.lockstep.examples.kv.protocol.Arguments;
import dev.lockstep.examples.kv.protocol.CommandException;
import dev.lockstep.examples.kv.protocol.RequestMemory;
import dev.lockstep.examples.kv.store.Reply;
import dev.lockstep.examples.kv.value.Glob;
import dev.lockstep.raft.model.EventBatch;
import dev.lockstep.raft.model.EventPage;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.PublishedEvent;
import dev.lockstep.raft.node.Subscription;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import org.jspecify.annotations.Nullable;

/**
 * One client's channels and patterns, fed by one subscription to the local replica. Confined to the
 * connection's event loop, so a confirmation is written before any message that it enables.
 */
public final class Subscriber {
    private static final Set<String> ALLOWED =
            Set.of(
                    "subscribe",
                    "psubscribe",
                    "unsubscribe",
                    "punsubscribe",
                    "ping",
                    "quit",
                    "reset");

    private static final int MAX_MEMORY_BYTES = 4 * 1024 * 1024;
    private static final int NAME_OVERHEAD_BYTES = 128;

    /** Limits the time spent on matching, which blocks other clients on the same event loop. */
    private static final int MAX_PATTERN_BYTES = 1024;

    // The Glob steps that the events of one log entry may cost: a base, and more for each event.
    private static final long MATCH_STEPS_PER_ENTRY = 1 << 26;
    private static final long MATCH_STEPS_PER_EVENT = 512;

    /** The connection of a subscriber. */
    public interface Output {
        /** Queues a reply, or disconnects a client that has too many unread ones. */
        void push(Reply reply);

        void flush();

        void disconnect(String reason);
    }

    private final ServerContext server;
    private final ScheduledExecutorService loop;
    private final RequestMemory.Share memory;

    // Each name maps to the log index after which it receives events.
    private final Map<Payload, Long> channels = new LinkedHashMap<>();
    private final Map<Payload, Long> patterns = new LinkedHashMap<>();

    private long memoryBytes;
    private @Nullable Subscription subscription;

    /** Null unless the client is connected. */
    private @Nullable Output output;

    Subscriber(ServerContext server, ScheduledExecutorService loop) {
        this.server = server;
        this.loop = loop;
        this.memory = server.requests().new Share();
    }

    static List<CommandSpec> commands() {
        String flag = ClientTransaction.NO_MULTI;
        return List.of(
                CommandSpec.of(
                        "subscribe",
                        -2,
                        flag,
                        (args, session) -> session.subscriber().subscribe(args, false, session)),
                CommandSpec.of(
                        "psubscribe",
                        -2,
                        flag,
                        (args, session) -> session.subscriber().subscribe(args, true, session)),
                CommandSpec.of(
                        "unsubscribe",
                        -1,
                        flag,
                        (args, session) -> session.subscriber().unsubscribe(args, false)),
                CommandSpec.of(
                        "punsubscribe",
                        -1,
                        flag,
                        (args, session) -> session.subscriber().unsubscribe(args, true)));
    }

    public void attach(Output connection) {
        output = connection;
    }

    long memoryBytes() {
        return memoryBytes;
    }

    boolean isSubscribed() {
        return subscription != null;
    }

    /** Refuses a command whose reply the client could not tell from a message. */
    void check(String command) {
        if (isSubscribed() && !ALLOWED.contains(command)) {
            throw new CommandException(
                    "ERR Can't execute '"
                            + command
                            + "': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are"
                            + " allowed in this context");
        }
    }

    private Step subscribe(Arguments args, boolean byPattern, ClientSession session) {
        Map<Payload, Long> target = byPattern ? patterns : channels;
        if (byPattern && names(args).stream().anyMatch(name -> name.size() > MAX_PATTERN_BYTES)) {
            throw new CommandException(
                    "ERR pattern exceeds maximum allowed size (" + MAX_PATTERN_BYTES + " bytes)");
        }
        long addedBytes =
                names(args).stream()
                        .filter(name -> !target.containsKey(name))
                        .mapToLong(Subscriber::bytesOf)
                        .sum();
        if (memoryBytes + addedBytes > MAX_MEMORY_BYTES) {
            throw new CommandException(
                    "ERR too many subscriptions on this connection; use a pattern");
        }
        if (server.requests().isFull()) {
            throw new CommandException(session.memoryRefusal(addedBytes));
        }
        return new Step.Deferred(
                () ->
                        server.notificationOption()
                                .whenApplied(
                                        () ->
                                                server.group()
                                                        .nextEvents("", EventPage.NOW)
                                                        .thenApplyAsync(
                                                                now ->
                                                                        add(
                                                                                args,
                                                                                target,
                                                                                now.throughIndex()),
                                                                loop)));
    }

    private Reply add(Arguments args, Map<Payload, Long> target, long afterIndex) {
        if (subscription == null) {
            start(afterIndex);
        }
        for (Payload name : names(args)) {
            if (target.putIfAbsent(name, afterIndex) == null) {
                memoryBytes += bytesOf(name);
            }
            confirm(args, new Reply.Bulk(name));
        }
        return finishCommand();
    }

    @SuppressWarnings("FutureReturnValueIgnored") // fails only after the event loop stops
    private void start(long afterIndex) {
        Subscription started = server.group().subscribe("", afterIndex, loop, this::deliver);
        subscription = started;
        // The protocol cannot report a gap, but clients know that a reconnect implies one.
        started.ended()
                .whenCompleteAsync(
                        (nothing, failure) -> {
                            if (output != null && started.equals(subscription)) {
                                output.disconnect("its notifications ended: " + failure);
                            }
                        },
                        loop);
    }

    private Step unsubscribe(Arguments args, boolean byPattern) {
        return new Step.Deferred(
                () ->
                        CompletableFuture.completedFuture(
                                remove(args, byPattern ? patterns : channels)));
    }

    private Reply remove(Arguments args, Map<Payload, Long> target) {
        List<Payload> names = args.size() > 1 ? names(args) : List.copyOf(target.keySet());
        if (names.isEmpty()) {
            confirm(args, Reply.nil());
        }
        for (Payload name : names) {
            if (target.remove(name) != null) {
                memoryBytes -= bytesOf(name);
            }
            confirm(args, new Reply.Bulk(name));
        }
        return finishCommand();
    }

    private Reply finishCommand() {
        memory.set(memoryBytes);
        if (output == null || count() == 0) {
            reset();
        }
        return new Reply.AlreadySent();
    }

    private void deliver(EventBatch batch) {
        long stepsLeft = MATCH_STEPS_PER_ENTRY;
        for (PublishedEvent event : batch.events()) {
            Notification notification = Notification.of(event);
            Reply channel = new Reply.Bulk(notification.channel());
            Reply message = new Reply.Bulk(notification.message());
            if (batch.index() > channels.getOrDefault(notification.channel(), Long.MAX_VALUE)) {
                push(Reply.bulk("message"), channel, message);
            }
            stepsLeft += MATCH_STEPS_PER_EVENT;
            for (Map.Entry<Payload, Long> entry : patterns.entrySet()) {
                Glob glob = new Glob(entry.getKey());
                if (batch.index() > entry.getValue() && glob.matches(notification.channel())) {
                    push(Reply.bulk("pmessage"), new Reply.Bulk(entry.getKey()), channel, message);
                }
                stepsLeft -= 1 + glob.steps();
                if (stepsLeft < 0) {
                    if (output != null) {
                        output.disconnect(
                                "its patterns take too long to match; use fewer or simpler ones");
                    }
                    close();
                    return;
                }
            }
        }
        if (output != null) {
            output.flush();
        }
    }

    private void confirm(Arguments args, Reply name) {
        push(Reply.bulk(args.lower(0)), name, Reply.of(count()));
    }

    private void push(Reply... parts) {
        if (output != null) {
            output.push(Reply.push(List.of(parts)));
        }
    }

    private int count() {
        return channels.size() + patterns.size();
    }

    private static List<Payload> names(Arguments args) {
        return args.all().subList(1, args.size());
    }

    private static long bytesOf(Payload name) {
        return (long) name.size() + NAME_OVERHEAD_BYTES;
    }

    /** Drops all channels and patterns without confirmations. */
    void reset() {
        channels.clear();
        patterns.clear();
        memoryBytes = 0;
        memory.set(0);
        if (subscription != null) {
            subscription.close();
            subscription = null;
        }
    }

    void close() {
        output = null;
        reset();
    }
}
