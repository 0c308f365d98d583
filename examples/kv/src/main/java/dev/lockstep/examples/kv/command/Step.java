package dev.lockstep.examples.kv.command;

import dev.lockstep.examples.kv.store.Operation;
import dev.lockstep.examples.kv.store.Reply;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/** The action that the server takes for a parsed command. */
public sealed interface Step {
    /** Sends a reply that is already known. */
    record Immediate(Reply reply) implements Step {}

    /**
     * Runs an operation on the replicated state.
     *
     * @param onReply converts the encoded reply or error, on the connection's event loop
     * @param endsBatch whether later commands must wait for the reply before they are parsed
     */
    record Run(Operation operation, UnaryOperator<ByteBuffer> onReply, boolean endsBatch)
            implements Step {
        public Run(Operation operation) {
            this(operation, UnaryOperator.identity(), false);
        }
    }

    /** Makes an asynchronous call once all earlier steps have been answered. */
    record Deferred(Supplier<CompletableFuture<Reply>> query) implements Step {}

    /** Sends a final reply and closes the connection. */
    record Close(Reply reply) implements Step {}

    static Step ok() {
        return new Immediate(Reply.ok());
    }

    static Step error(String error) {
        return new Immediate(Reply.failure(error));
    }
}
