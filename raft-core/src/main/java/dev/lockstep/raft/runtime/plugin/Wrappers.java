package dev.lockstep.raft.runtime.plugin;

import dev.lockstep.raft.spi.ComparableState;
import dev.lockstep.raft.spi.ForwardingStateMachine;
import dev.lockstep.raft.spi.StateMachine;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Looks through {@link ForwardingStateMachine}s. Code that inspects a state machine's class, or an
 * interface that a wrapper need not declare, must use this class instead of {@code instanceof}.
 */
public final class Wrappers {
    private Wrappers() {}

    /** Returns the outermost layer of the given type, or else the innermost state machine. */
    public static StateMachine layer(StateMachine machine, Class<?> type) {
        return !type.isInstance(machine) && machine instanceof ForwardingStateMachine wrapper
                ? layer(wrapper.delegate(), type)
                : machine;
    }

    /** Returns whether any layer has the given type. */
    public static boolean has(StateMachine machine, Class<?> type) {
        return type.isInstance(layer(machine, type));
    }

    /** Returns the state machine inside all wrappers. */
    public static StateMachine innermost(StateMachine machine) {
        return machine instanceof ForwardingStateMachine wrapper
                ? innermost(wrapper.delegate())
                : machine;
    }

    /** Returns the classes of all layers, from the innermost. */
    public static List<Class<?>> classes(StateMachine machine) {
        List<Class<?>> classes =
                machine instanceof ForwardingStateMachine wrapper
                        ? classes(wrapper.delegate())
                        : new ArrayList<>();
        classes.add(machine.getClass());
        return classes;
    }

    /** Compares two state machines that both {@linkplain #has have} a {@link ComparableState}. */
    public static ComparableState.@Nullable Difference firstDifference(
            StateMachine one, StateMachine other) {
        return ((ComparableState) layer(one, ComparableState.class))
                .firstStateDifference(layer(other, ComparableState.class));
    }
}
