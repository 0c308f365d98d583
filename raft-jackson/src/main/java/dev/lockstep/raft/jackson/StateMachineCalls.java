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

    /** Computes the hash of a captured state, which has no type by which it could be recognized. */
    private static final String HASH_CALLER = "dev.lockstep.raft.runtime.apply.StateHashing";

    private StateMachineCalls() {}

    /** Returns whether this thread runs within a state machine, its snapshot or its hasher. */
    static boolean isCurrent() {
        return STACK.walk(frames -> frames.anyMatch(StateMachineCalls::isOfStateMachine));
    }

    private static boolean isOfStateMachine(StackWalker.StackFrame frame) {
        Class<?> type = frame.getDeclaringClass();
        boolean hasRole =
                Stream.of(StateMachine.class, SnapshotSource.class, StateHasher.class)
                        .anyMatch(role -> role.isAssignableFrom(type));
        return hasRole ? !isUtility(frame) : type.getName().equals(HASH_CALLER);
    }

    /** Returns whether a method is static, such as {@code main}, and no lambda or factory. */
    private static boolean isUtility(StackWalker.StackFrame frame) {
        try {
            return Stream.of(frame.getDeclaringClass().getDeclaredMethods())
                    .filter(method -> Modifier.isStatic(method.getModifiers()))
                    .filter(method -> !method.isSynthetic())
                    .filter(method -> !StateMachine.class.isAssignableFrom(method.getReturnType()))
                    .anyMatch(method -> method.getName().equals(frame.getMethodName()));
        } catch (LinkageError e) {
            return false; // a method names an absent optional class
        }
    }
}
