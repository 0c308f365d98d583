package dev.lockstep.raft.transport.netty.format;

import java.io.IOException;

/**
 * Signals a well-formed envelope with content from a newer version. The envelope is dropped and the
 * connection stays open.
 */
public final class UnknownContentException extends IOException {
    private static final long serialVersionUID = 1;

    public UnknownContentException(String what) {
        super(what);
    }

    /** Omits the stack trace, because a peer can cause this exception with every frame. */
    @Override
    public Throwable fillInStackTrace() {
        return this;
    }
}
