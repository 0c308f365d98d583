package dev.lockstep.raft.transport.netty.codec;

import java.io.IOException;

/** Signals that the received bytes differ from those that the peer sent. */
public final class ChecksumException extends IOException {
    private static final long serialVersionUID = 1L;

    ChecksumException(String message) {
        super(message);
    }
}
