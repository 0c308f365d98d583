package dev.lockstep.raft.node;

import dev.lockstep.raft.concurrent.Abandonable;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.OutcomeUnknown;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftException;
import dev.lockstep.raft.runtime.request.DerivedCall;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** Decodes the responses of calls, and reports a decoding failure with the right outcome. */
final class DecodedCalls {
    private DecodedCalls() {}

    /** Decodes the response to a command that has taken effect. */
    static <R> R ofCommand(Codec<R> codec, Payload response) {
        try {
            return codec.decode(response);
        } catch (Throwable e) {
            RaftException failure =
                    new OutcomeUnknown(
                            "the command took effect, but its response cannot be decoded: " + e);
            failure.initCause(e);
            throw failure;
        }
    }

    static <R> R ofRead(Codec<R> codec, Payload response, String subject) {
        try {
            return codec.decode(response);
        } catch (Throwable e) {
            RaftException failure =
                    new NotDone(NotDone.Reason.QUERY_FAILED, subject + " cannot be decoded: " + e);
            failure.initCause(e);
            throw failure;
        }
    }

    /**
     * Gives a request or a call the type that a {@link TypedQuery} or {@link TypedCommand} implies.
     */
    @SuppressWarnings({
        "unchecked",
        "TypeParameterUnusedInFormals"
    }) // checked by the codec or the caller
    static <T> T declared(Object value) {
        return (T) value;
    }

    /** Like {@code thenApply}, but wraps no failure. The function throws only RaftException. */
    static <T, R> CompletableFuture<R> map(CompletableFuture<T> request, Function<T, R> decode) {

        CompletableFuture<R> response = request.newIncompleteFuture();
        DerivedCall.whenComplete(
                request,
                response,
                (value, cause) -> {
                    if (cause != null) {
                        response.completeExceptionally(cause);
                        return;
                    }
                    try {
                        response.complete(decode.apply(value));
                    } catch (RaftException e) {
                        response.completeExceptionally(e);
                    }
                });
        Abandonable.link(request, response);
        return response;
    }
}
