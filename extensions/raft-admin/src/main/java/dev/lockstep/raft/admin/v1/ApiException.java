package dev.lockstep.raft.admin.v1;

import dev.lockstep.raft.admin.api.ApiError;
import dev.lockstep.raft.model.LogText;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.OutcomeUnknown;
import java.util.concurrent.CompletionException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A failed request, with its HTTP status and response body. */
final class ApiException extends RuntimeException {
    private static final long serialVersionUID = 1;
    private static final Logger LOG = LoggerFactory.getLogger(ApiException.class);

    private final int status;
    private final transient ApiError error;

    private ApiException(int status, ApiError error) {
        super(error.message(), null, false, false);
        this.status = status;
        this.error = error;
    }

    static ApiException notDone(
            int status, String code, String message, @Nullable String endpoint) {
        return new ApiException(status, new ApiError(code, message, "NOT_DONE", endpoint));
    }

    static ApiException badRequest(String message) {
        return notDone(400, "BAD_REQUEST", LogText.abbreviate(message), null);
    }

    /** Runs a parser or constructor, whose refusal of its input is the client's error. */
    static <T> T validated(Supplier<T> parser) {
        try {
            return parser.get();
        } catch (IllegalArgumentException e) {
            throw badRequest(LogText.reason(e));
        }
    }

    /** Classifies a failure. Its outcome is unknown unless it is known to have had no effect. */
    static ApiException of(Throwable failure) {
        if (failure instanceof CompletionException && failure.getCause() != null) {
            return of(failure.getCause());
        }
        if (failure instanceof ApiException known) {
            return known;
        }
        String message = LogText.reason(failure);
        if (failure instanceof NotDone notDone) {
            NotDone.Reason reason = notDone.reason();
            return notDone(
                    reason == NotDone.Reason.REFUSED || reason == NotDone.Reason.WITNESS
                            ? 409
                            : 503,
                    reason.name(),
                    message,
                    null);
        }
        if (failure instanceof OutcomeUnknown) {
            return new ApiException(504, new ApiError("OUTCOME_UNKNOWN", message, "UNKNOWN", null));
        }
        LOG.error("An admin request failed unexpectedly", LogText.escapeMessages(failure));
        return new ApiException(
                500,
                new ApiError(
                        "INTERNAL",
                        "the request failed and may have taken effect; see this node's log",
                        "UNKNOWN",
                        null));
    }

    int status() {
        return status;
    }

    ApiError error() {
        return error;
    }
}
