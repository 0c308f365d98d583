package dev.lockstep.raft.testkit.upgrade;

import dev.lockstep.raft.spi.StateMachine;
import java.util.function.Supplier;

/** One of the two releases of a {@link RollingDeploy}. */
record Release(boolean isNext, Supplier<? extends StateMachine> factory) {
    @Override
    public String toString() {
        return isNext ? "the next release" : "the previous release";
    }
}
