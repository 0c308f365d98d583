package dev.lockstep.raft.jackson;

import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.StateHasher;
import dev.lockstep.raft.spi.StateMachine;
import java.lang.reflect.Modifier;
import java.util.stream.Stream;

/**
 * Tells a state machine that reads its stored data from an application that parses its input. Both
 * may use the same codec. A host cannot mark all such reads, because a store may load its data in
 * its constructor, so this class examines the stack. Only a failed decoding pays for that.
 */
final class StateMachineCalls {
    private static final StackWalker STACK =
            StackWalker.getInstance(StackWalker.Option.RETAIN_CLASS_REFERENCE);

    private StateMachineCalls() {}

    /** Returns whether this thread runs within a state machine, its snapshot or its hasher. */
    static boolean isCurrent() {
        return STACK.walk(frames -> frames.anyMatch(StateMachineCalls::isOfStateMachine));
    }

    private static boolean isOfStateMachine(StackWalker.StackFrame frame) {
        Class<?> type = frame.getDeclaringClass();
        return Stream.of(StateMachine.class, SnapshotSource.class, StateHasher.class)
                        .anyMatch(role -> role.isAssignableFrom(type))
                && Stream.of(type.getDeclaredMethods())
                        .filter(method -> Modifier.isStatic(method.getModifiers()))
                        .filter(method -> !method.isSynthetic()) // a lambda
                        .noneMatch(method -> method.getName().equals(frame.getMethodName()));
    }
}
