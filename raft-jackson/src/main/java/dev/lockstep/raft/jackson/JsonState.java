package dev.lockstep.raft.jackson;

import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.StateHasher;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.List;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/** Snapshots and hashes a state. Both capture it on the apply thread and do the rest elsewhere. */
final class JsonState<S> implements StateHasher {
    private final JsonFormat<S> format;
    private final Supplier<S> state;
    private final List<Layout> layouts;
    private final long scheme;
    private final StateAudit audit = new StateAudit();

    JsonState(JsonFormat<S> format, Supplier<S> state) {
        this.format = format;
        this.state = state;
        this.layouts = Layout.allOf(format.shape());
        this.scheme = StateDigest.scheme(layouts.get(0));
    }

    /** Refuses a state that cannot be stored, with the path to the reason. */
    void check(S initial) {
        Capture unused = Capturer.capture(layouts.get(0), initial);
    }

    SnapshotSource snapshot() {
        Capture capture = Capturer.capture(layouts.get(0), state.get());
        return new SnapshotSource() {
            @Override
            @SuppressWarnings("unchecked") // the capture is that of an S
            public void writeTo(DataOutputStream out) throws IOException {
                try {
                    audit.check(capture);
                    format.write((S) Rebuilder.state(capture), out);
                } catch (StackOverflowError e) {
                    throw Capturer.tooDeep();
                }
            }

            @Override
            public List<String> warnings() {
                audit.check(capture);
                return audit.findings();
            }
        };
    }

    @Override
    public long scheme() {
        return scheme;
    }

    @Override
    public LongSupplier capture() {
        Capture capture = Capturer.capture(layouts.get(0), state.get());
        return () -> {
            try {
                audit.check(capture);
                return StateDigest.of(layouts, capture);
            } catch (StackOverflowError e) {
                throw Capturer.tooDeep();
            }
        };
    }
}
