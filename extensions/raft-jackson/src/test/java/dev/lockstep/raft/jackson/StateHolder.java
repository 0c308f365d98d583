package dev.lockstep.raft.jackson;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.runtime.hash.InParts;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.EventSink;
import dev.lockstep.raft.spi.SnapshotSource;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Map;

/** A state machine without logic, which holds exactly the given objects, as if apply made them. */
class StateHolder<S> extends JsonStateMachine<S, String, String, String> {
    StateHolder(Class<S> type, S state) {
        super(JsonCodecs.of(String.class, String.class, String.class), type, state);
        setState(state);
    }

    @SuppressWarnings("unchecked") // records are final
    static <S extends Record> StateHolder<S> of(S state) {
        return new StateHolder<>((Class<S>) state.getClass(), state);
    }

    @Override
    protected String apply(String command, Command entry, EventSink events) {
        throw new UnsupportedOperationException();
    }

    @Override
    protected String read(String query) {
        throw new UnsupportedOperationException();
    }

    long hash() {
        return stateHasher().capture().getAsLong();
    }

    Map<Long, Long> parts() {
        InParts capture = (InParts) stateHasher().capture();
        Map<Long, Long> parts = capture.parts();
        assertThat(capture.getAsLong())
                .as("the hash from the pass for the parts")
                .isEqualTo(hash());
        return parts;
    }

    String json() throws IOException {
        return text(snapshot());
    }

    StateHolder<S> restart() throws IOException {
        byte[] snapshot = json().getBytes(StandardCharsets.UTF_8);
        restore(new DataInputStream(new ByteArrayInputStream(snapshot)));
        return this;
    }

    static String text(SnapshotSource snapshot) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        snapshot.writeTo(new DataOutputStream(bytes));
        return bytes.toString(StandardCharsets.UTF_8);
    }
}
