package dev.lockstep.raft.testkit.machine;

import dev.lockstep.raft.spi.DurableStateMachine;
import dev.lockstep.raft.spi.StateMachine;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Creates an application's state machines, and closes the durable ones that are {@link
 * AutoCloseable}. Others may close something that the application shares.
 *
 * <p>If the supplier returns an instance twice, the application shares it and may use it later, so
 * nothing is closed. Not thread-safe.
 */
public final class OwnedMachines implements Supplier<StateMachine>, AutoCloseable {
    private final Supplier<? extends StateMachine> factory;
    private final Set<StateMachine> open = Collections.newSetFromMap(new IdentityHashMap<>());
    private @Nullable StateMachine first;
    private int created;
    private boolean shared;

    public OwnedMachines(Supplier<? extends StateMachine> factory) {
        this.factory = factory;
    }

    @Override
    @SuppressWarnings("ReferenceEquality")
    public StateMachine get() {
        StateMachine machine = Objects.requireNonNull(factory.get(), "the supplier returned null");
        created++;
        if (machine instanceof AutoCloseable && machine instanceof DurableStateMachine) {
            shared |= !open.add(machine) || machine == first;
            first = first == null ? machine : first;
        }
        return machine;
    }

    /** Closes an instance that is no longer needed, unless it may yet turn out to be shared. */
    public void release(StateMachine machine) {
        if (created > 1 && !shared && open.remove(machine)) {
            try {
                ((AutoCloseable) machine).close();
            } catch (Exception ignored) {
                // The application may have closed it, and the verdict does not depend on this.
            }
        }
    }

    @Override
    public void close() {
        if (created == 1 && !open.isEmpty()) {
            try {
                StateMachine unusedProbe = get(); // shows whether the only instance is shared
            } catch (RuntimeException cannotCreateAnother) {
                created++;
            }
        }
        List.copyOf(open).forEach(this::release);
    }
}
