package dev.lockstep.checks.ports;

import java.io.IOException;

/** A port that has started, as callers see it. */
interface OpenPort extends AutoCloseable {
    boolean reads(Caller caller) throws Exception;

    boolean writes(Caller caller) throws Exception;

    @Override
    void close() throws IOException;
}
