package dev.lockstep.raft.spi;

import java.lang.reflect.Method;
import java.util.List;
import java.util.stream.Stream;

/**
 * Refuses a {@link ForwardingStateMachine} that a host would run incorrectly, or bypass. A new rule
 * may concern only new interfaces and methods, because it must accept every released wrapper.
 */
final class WrapperRules {
    private WrapperRules() {}

    static void check(Class<?> wrapper, StateMachine delegate) {
        for (Class<?> kind : List.of(CheckpointStateMachine.class, DurableStateMachine.class)) {
            if (kind.isInstance(delegate) && !kind.isAssignableFrom(wrapper)) {
                throw new IllegalArgumentException(
                        ("%s would hide from the host that %s is a %3$s."
                                        + " Add 'implements %3$s' to the wrapper, which"
                                        + " inherits the methods")
                                .formatted(
                                        wrapper.getName(),
                                        delegate.getClass().getName(),
                                        kind.getSimpleName()));
            }
        }
        if (isImplemented("prepareQuery", delegate)) {
            requireTogether(wrapper, "query", "prepareQuery");
        }
        if (isImplemented("stateHasher", delegate)) {
            requireTogether(wrapper, "stateHash", "stateHasher");
        }
        if (delegate instanceof CheckpointStateMachine) {
            requireTogether(wrapper, "snapshot", "checkpoint");
            requireTogether(wrapper, "checkpoint", "snapshot");
            requireTogether(wrapper, "restore", "restoreCheckpoint");
            requireTogether(wrapper, "restoreCheckpoint", "restore");
        }
    }

    private static void requireTogether(Class<?> wrapper, String method, String alternative) {
        if (owner(method, wrapper) != ForwardingStateMachine.class
                && owner(alternative, wrapper) == ForwardingStateMachine.class) {
            throw new IllegalArgumentException(
                    "%s overrides %s, but a host can call %3$s instead, which would bypass it. Override %3$s too"
                            .formatted(wrapper.getName(), method, alternative));
        }
    }

    /** Returns whether a call would reach other code than the interface's default. */
    private static boolean isImplemented(String method, StateMachine machine) {
        Class<?> owner = owner(method, machine.getClass());
        return owner == ForwardingStateMachine.class
                ? isImplemented(method, ((ForwardingStateMachine) machine).delegate())
                : owner != StateMachine.class;
    }

    /** Returns the class whose implementation of an interface method a type uses. */
    private static Class<?> owner(String name, Class<?> type) {
        Method declared =
                Stream.of(CheckpointStateMachine.class.getMethods())
                        .filter(method -> method.getName().equals(name))
                        .findAny()
                        .orElseThrow();
        try {
            return type.getMethod(name, declared.getParameterTypes()).getDeclaringClass();
        } catch (NoSuchMethodException e) {
            throw new IllegalStateException(e);
        }
    }
}
