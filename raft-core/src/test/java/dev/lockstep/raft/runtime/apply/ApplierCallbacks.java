package dev.lockstep.raft.runtime.apply;

import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.StateHash;
import java.util.function.Consumer;
import java.util.function.LongConsumer;

/** Passes an applier's outcomes to a test's callbacks. */
record ApplierCallbacks(
        LongConsumer onApplied, Consumer<Fault> onFailed, Consumer<StateHash> onHashed)
        implements Applier.Listener {
    @Override
    public void applied(long index) {
        onApplied.accept(index);
    }

    @Override
    public void failed(Fault fault) {
        onFailed.accept(fault);
    }

    @Override
    public void hashed(StateHash hash) {
        onHashed.accept(hash);
    }
}
