package dev.lockstep.raft.jackson;

import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.EventSink;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;

/** A state machine without logic, whose state a test changes directly. */
final class Replica<S> extends JsonStateMachine<S, String, String, String> {
    @SuppressWarnings("unchecked") // the initial state has the declared type
    Replica(S initial) {
        super(
                JsonCodecs.of(String.class, String.class, String.class),
                (Class<S>) initial.getClass(),
                initial);
    }

    @Override
    protected String apply(String command, Command entry, EventSink events) {
        throw new UnsupportedOperationException();
    }

    @Override
    protected String read(String query) {
        throw new UnsupportedOperationException();
    }

    String json() {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try {
            snapshot().writeTo(new DataOutputStream(bytes));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return bytes.toString(StandardCharsets.UTF_8);
    }

    /** Restores a snapshot, and returns the state. */
    S load(String json) {
        try {
            restore(
                    new DataInputStream(
                            new ByteArrayInputStream(json.getBytes(StandardCharsets.UTF_8))));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return state();
    }

    /** Replaces the state, and returns what a restore makes of it. */
    S restored(S state) {
        setState(state);
        return load(json());
    }
}
