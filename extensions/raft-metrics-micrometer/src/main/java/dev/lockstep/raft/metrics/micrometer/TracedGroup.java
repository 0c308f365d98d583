package dev.lockstep.raft.metrics.micrometer;

import dev.lockstep.raft.concurrent.Abandonable;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.SessionCommand;
import dev.lockstep.raft.model.SessionId;
import dev.lockstep.raft.model.Stamped;
import dev.lockstep.raft.node.ForwardingGroupClient;
import dev.lockstep.raft.node.GroupClient;
import dev.lockstep.raft.node.RaftSession;
import dev.lockstep.raft.node.direct.DirectCompletion;
import dev.lockstep.raft.runtime.request.DerivedCall;
import dev.lockstep.raft.runtime.request.DirectCalls;
import dev.lockstep.raft.spi.CallTracer;
import dev.lockstep.raft.spi.ReadLevel;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/**
 * Traces the application's proposals and reads. Keep-alives and polls for events get no span.
 * Neither do the direct calls of a library, which reports its own operations to {@link
 * #callTracer}.
 */
class TracedGroup extends ForwardingGroupClient {
    private final MicrometerTracing tracer;

    TracedGroup(GroupClient group, MicrometerTracing tracer) {
        super(group);
        this.tracer = tracer;
    }

    @Override
    protected GroupClient wrap(GroupClient view) {
        return tracer.wrap(view);
    }

    @Override
    public CallTracer callTracer() {
        return tracer;
    }

    @Override
    public CompletableFuture<Payload> propose(Payload command) {
        return trace("propose", () -> super.propose(command));
    }

    @Override
    public CompletableFuture<Stamped> proposeStamped(Payload command) {
        return trace("propose", () -> super.proposeStamped(command));
    }

    @Override
    public CompletableFuture<Payload> proposeOnce(SessionCommand command) {
        return trace("propose", () -> super.proposeOnce(command));
    }

    @Override
    public CompletableFuture<Payload> read(Payload query, ReadLevel level) {
        return trace("read", () -> super.read(query, level));
    }

    @Override
    public CompletableFuture<Stamped> readStamped(Payload query, ReadLevel level) {
        return trace("read", () -> super.readStamped(query, level));
    }

    @Override
    public CompletableFuture<RaftSession> openSession() {
        if (DirectCalls.isActive()) {
            return super.openSession();
        }
        CallTracer.Span span = tracer.start(id(), "session.open", null);
        return relay(span, begin(span, super::openSession), TracedSession::new, RaftSession::close);
    }

    private <T> CompletableFuture<T> trace(String operation, Supplier<CompletableFuture<T>> call) {
        if (DirectCalls.isActive()) {
            return call.get();
        }
        CallTracer.Span span = tracer.start(id(), operation, null);
        CompletableFuture<T> request = begin(span, call);
        CompletableFuture<T> response = relay(span, request, value -> value, value -> {});
        Abandonable.link(request, response);
        return response;
    }

    private static <T> T begin(CallTracer.Span span, Supplier<T> call) {
        try {
            return call.get();
        } catch (RuntimeException e) {
            span.end(e);
            throw e;
        }
    }

    /**
     * Returns a future that completes in the caller's context, after the span has ended. It keeps
     * the request's deadlock check.
     *
     * @param unclaimed receives a result that arrives after the caller has given up
     */
    private <T> CompletableFuture<T> relay(
            CallTracer.Span span,
            CompletableFuture<T> request,
            UnaryOperator<T> view,
            Consumer<T> unclaimed) {
        Executor context = tracer.captureContext();
        CompletableFuture<T> response = request.newIncompleteFuture();
        AtomicBoolean relayed = new AtomicBoolean();
        // The span is still open here only if the caller has completed the future itself.
        var unused =
                response.whenComplete(
                        (value, failure) -> {
                            if (!relayed.get()) {
                                span.end(failure == null ? new CancellationException() : failure);
                            }
                        });
        DerivedCall.whenComplete(
                request,
                response,
                (value, failure) -> {
                    if (failure != null && response.isDone()) {
                        return; // an abandoned request can fail before the stage above has run
                    }
                    span.end(failure);
                    relayed.set(true);
                    context.execute(
                            () -> {
                                if (failure != null) {
                                    response.completeExceptionally(failure);
                                } else if (!response.complete(view.apply(value))) {
                                    unclaimed.accept(value);
                                }
                            });
                });
        return response;
    }

    private final class TracedSession implements RaftSession {
        private final RaftSession session;

        TracedSession(RaftSession session) {
            this.session = session;
        }

        @Override
        public SessionId id() {
            return session.id();
        }

        @Override
        public CompletableFuture<Payload> propose(Payload command) {
            return trace("propose", () -> session.propose(command));
        }

        @Override
        public CompletableFuture<Stamped> proposeStamped(Payload command) {
            return trace("propose", () -> session.proposeStamped(command));
        }

        @Override
        public SessionId detach() {
            return session.detach();
        }

        @Override
        public void close() {
            session.close();
        }
    }

    /** Keeps a remote group's direct view available to libraries. */
    static final class Remote extends TracedGroup implements DirectCompletion {
        private final DirectCompletion remote;

        Remote(GroupClient group, DirectCompletion remote, MicrometerTracing tracer) {
            super(group, tracer);
            this.remote = remote;
        }

        @Override
        public GroupClient direct() {
            return remote.direct();
        }
    }
}
