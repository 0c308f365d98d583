package dev.lockstep.examples.kv.command;

import dev.lockstep.examples.kv.protocol.Arguments;
import dev.lockstep.examples.kv.protocol.RespVersion;
import dev.lockstep.examples.kv.store.BatchResult;
import dev.lockstep.examples.kv.store.Operation;
import dev.lockstep.examples.kv.store.Reply;
import dev.lockstep.examples.kv.store.Transaction;
import dev.lockstep.raft.model.Payload;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;

/**
 * The commands between MULTI and EXEC. Their operations go into the log. Replies that this node
 * computes, such as argument errors, are merged into the result afterwards.
 */
final class QueuedCommands {
    /** These commands change the connection when parsed, so they wait for the commit. */
    private static final Set<String> AFTER_COMMIT = Set.of("client|setname", "hello", "auth");

    private record Queued(CommandSpec spec, Arguments args) {}

    /** Produces one element of the reply to EXEC from the remaining results of the operations. */
    private interface Element {
        void write(Iterator<ByteBuffer> results, Consumer<ByteBuffer> out);
    }

    private final ClientSession session;
    private final List<Queued> commands = new ArrayList<>();

    /** The version of the next element. A queued HELLO changes it within the reply, as in Redis. */
    private RespVersion protocol;

    QueuedCommands(ClientSession session) {
        this.session = session;
        this.protocol = session.protocol();
    }

    void add(CommandSpec spec, Arguments args) {
        commands.add(new Queued(spec, args));
    }

    Step execute(List<Transaction.Watch> watches) {
        List<Operation> operations = new ArrayList<>();
        List<Element> elements = new ArrayList<>();
        long localBytes = 0;
        boolean endsBatch = false;
        for (Queued command : commands) {
            String name = command.spec().name();
            if (AFTER_COMMIT.contains(name)) {
                elements.add((results, out) -> out.accept(runAfterCommit(command)));
                endsBatch = true;
                continue;
            }
            Step step = parse(command);
            if (step instanceof Step.Run run) {
                operations.add(run.operation());
                elements.add(
                        (results, out) ->
                                protocol.convert(
                                        run.operation(), run.onReply().apply(results.next()), out));
                endsBatch |= run.endsBatch();
            } else if (step instanceof Step.Immediate known) {
                elements.add((results, out) -> out.accept(protocol.encode(known.reply())));
                localBytes += known.reply().encode().remaining();
                endsBatch = true; // a batch holds the local replies of only one transaction
            } else {
                return Step.error(
                        Transaction.ABORTED + "'" + name + "' is not allowed inside a transaction");
            }
            if (localBytes > BatchResult.LOG_BYTES) {
                return Step.error(Transaction.ABORTED + "its replies exceed 2 MiB");
            }
        }
        return new Step.Run(
                new Transaction(watches, operations), reply -> merge(elements, reply), endsBatch);
    }

    private Step parse(Queued command) {
        return command.spec().parse(command.args(), session);
    }

    private ByteBuffer runAfterCommit(Queued command) {
        Reply reply = ((Step.Immediate) parse(command)).reply();
        protocol = session.protocol();
        return protocol.encode(reply);
    }

    /** Converts the reply of a {@link Transaction} to the reply to EXEC. */
    private ByteBuffer merge(List<Element> elements, ByteBuffer reply) {
        if (reply.get(reply.position()) == '-') {
            return reply;
        }
        if (reply.equals(Reply.nil().encode())) {
            return protocol.nilArray();
        }
        while (reply.get() != '\n') {
            // Skip the length of the bulk string.
        }
        byte[] result = new byte[reply.remaining()];
        reply.get(result);
        Iterator<ByteBuffer> results = BatchResult.read(Payload.wrap(result)).iterator();
        List<ByteBuffer> parts = new ArrayList<>();
        parts.add(Payload.of("*" + elements.size() + "\r\n").asByteBuffer());
        elements.forEach(element -> element.write(results, parts::add));
        ByteBuffer merged =
                ByteBuffer.allocate(parts.stream().mapToInt(ByteBuffer::remaining).sum());
        parts.forEach(merged::put);
        return merged.flip();
    }
}
