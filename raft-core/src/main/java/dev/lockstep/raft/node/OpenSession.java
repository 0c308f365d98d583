package dev.lockstep.raft.node;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.SessionId;
import dev.lockstep.raft.model.Stamped;
import dev.lockstep.raft.runtime.session.SessionHandle;
import java.util.concurrent.CompletableFuture;

/** Adapts the runtime's handle of a session to the public API. */
record OpenSession(SessionHandle handle) implements RaftSession {
    @Override
    public SessionId id() {
        return handle.id();
    }

    @Override
    public CompletableFuture<Payload> propose(Payload command) {
        return handle.failStop().callWith(SessionHandle::propose, handle, command);
    }

    @Override
    public CompletableFuture<Stamped> proposeStamped(Payload command) {
        return handle.failStop().call(() -> handle.propose(command, Stamped::new));
    }

    @Override
    public SessionId detach() {
        handle.failStop().run(handle::detach);
        return id();
    }

    @Override
    public void close() {
        handle.failStop().run(handle::close);
    }
}
