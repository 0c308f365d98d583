package dev.lockstep.examples.kv.command;

import dev.lockstep.examples.kv.protocol.Arguments;
import dev.lockstep.examples.kv.store.Key;
import dev.lockstep.examples.kv.store.Read;
import dev.lockstep.examples.kv.store.Reply;
import dev.lockstep.examples.kv.store.Transaction;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * One client's watched keys and queued commands. Both stay on this node until EXEC sends them as
 * one {@link Transaction}. Confined to the connection's event loop.
 */
public final class ClientTransaction {
    /** The flag of commands that are refused after MULTI. */
    static final String NO_MULTI = "no_multi";

    /** Keeps the transaction within one log entry. */
    private static final int MAX_LOG_BYTES = 2 * 1024 * 1024 - 64 * 1024;

    private static final Set<String> NEVER_QUEUED =
            Set.of("multi", "exec", "discard", "watch", "quit", "reset");

    private final ClientSession session;
    private Map<Key, Transaction.Watch> watches = new LinkedHashMap<>();
    private @Nullable QueuedCommands queue;
    private boolean queueFailed;
    private boolean watchFailed;
    private int logBytes;
    private long memoryBytes;

    ClientTransaction(ClientSession session) {
        this.session = session;
    }

    static List<CommandSpec> commands() {
        return List.of(
                CommandSpec.of("multi", 1, "fast", (args, client) -> client.transaction().multi()),
                CommandSpec.of(
                        "exec",
                        1,
                        CommandSpec.NO_SCRIPT,
                        (args, client) -> client.transaction().exec()),
                CommandSpec.of(
                        "discard", 1, "fast", (args, client) -> client.transaction().discard()),
                CommandSpec.ofKeys(
                        "watch", -2, "fast", 1, (args, client) -> client.transaction().watch(args)),
                CommandSpec.of(
                        "unwatch", 1, "fast", (args, client) -> client.transaction().unwatch()));
    }

    /** Returns the approximate size that the transaction will have in the log. */
    public int logBytes() {
        return logBytes;
    }

    public long memoryBytes() {
        return memoryBytes;
    }

    /** Returns whether the client has sent WATCH or MULTI, and not yet ended the transaction. */
    public boolean isOpen() {
        return queue != null || !watches.isEmpty() || watchFailed;
    }

    /** Leaves MULTI and forgets the watched keys. */
    public void reset() {
        watches = new LinkedHashMap<>();
        queue = null;
        queueFailed = false;
        watchFailed = false;
        logBytes = 0;
        memoryBytes = 0;
    }

    /** Returns the error for an invalid command, and makes an open transaction fail. */
    public Step reject(String command, String error) {
        if (command.equals("exec")) {
            reset();
            return Step.error(Transaction.ABORTED + error.replaceFirst("^ERR ", ""));
        }
        queueFailed |= queue != null;
        return Step.error(error);
    }

    /**
     * Returns the error for a command that exceeded a limit. The client may have sent the rest of a
     * transaction already, which must not run without its WATCH or MULTI.
     */
    public Step drop(String command, String error) {
        switch (command) {
            case "watch" -> watchFailed = true;
            case "multi" -> queue = new QueuedCommands(session);
            case "discard" -> reset();
            default -> {}
        }
        return reject(command, error);
    }

    /** Queues the command after MULTI, and otherwise parses it. */
    Step accept(CommandSpec spec, Arguments args) {
        QueuedCommands open = queue;
        if (open == null || NEVER_QUEUED.contains(spec.name())) {
            return spec.parse(args, session);
        }
        if (spec.flags().contains(NO_MULTI) || spec.flags().contains("blocking")) {
            return reject(spec.name(), "ERR Command not allowed inside a transaction");
        }
        if (!queueFailed) {
            String error = reserve(args.logBytes(), args.memoryBytes());
            if (error != null) {
                return drop(spec.name(), error);
            }
            open.add(spec, args);
        }
        return new Step.Immediate(new Reply.Status("QUEUED"));
    }

    /** Adds to the transaction's size, or returns the reason why it cannot grow. */
    private @Nullable String reserve(int inLog, long inMemory) {
        if (logBytes + inLog > MAX_LOG_BYTES) {
            return "ERR transaction exceeds maximum allowed size ("
                    + MAX_LOG_BYTES
                    + " bytes); split it into smaller transactions";
        }
        if (session.serverContext().requests().isFull()) {
            return session.memoryRefusal(inMemory);
        }
        logBytes += inLog;
        memoryBytes += inMemory;
        return null;
    }

    private Step multi() {
        if (queue != null) {
            return Step.error("ERR MULTI calls can not be nested");
        }
        queue = new QueuedCommands(session);
        return Step.ok();
    }

    private Step discard() {
        return queue == null ? Step.error("ERR DISCARD without MULTI") : unwatch();
    }

    private Step unwatch() {
        reset();
        return Step.ok();
    }

    private Step watch(Arguments args) {
        if (queue != null) {
            return Step.error("ERR WATCH inside MULTI is not allowed");
        }
        List<Key> keys = args.keys(1).stream().filter(key -> !watches.containsKey(key)).toList();
        if (keys.isEmpty()) {
            return Step.ok();
        }
        // A watch adds a revision in the log, and a map entry in memory.
        String error = reserve(args.logBytes() + keys.size() * Long.BYTES, 3 * args.memoryBytes());
        if (error != null) {
            return drop("watch", error);
        }
        return new Step.Run(new Read.Revision(keys), reply -> watched(keys, reply), true);
    }

    private ByteBuffer watched(List<Key> keys, ByteBuffer reply) {
        String text = StandardCharsets.UTF_8.decode(reply.duplicate()).toString().strip();
        if (!text.startsWith(":")) {
            watchFailed = true;
            return reply;
        }
        long revision = Long.parseLong(text.substring(1));
        keys.forEach(key -> watches.put(key, new Transaction.Watch(key, revision)));
        return Reply.ok().encode();
    }

    private Step exec() {
        QueuedCommands open = queue;
        if (open == null) {
            return Step.error("ERR EXEC without MULTI");
        }
        boolean failed = queueFailed || watchFailed;
        List<Transaction.Watch> watched = List.copyOf(watches.values());
        reset();
        return failed
                ? Step.error("EXECABORT Transaction discarded because of previous errors.")
                : open.execute(watched);
    }
}
