package dev.lockstep.raft.runtime.plugin;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.spi.DurableStateMachine;
import dev.lockstep.raft.spi.LazyResults;
import dev.lockstep.raft.spi.StateMachine;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Refuses a state machine that passes only its basic methods on to another.
 *
 * <p>It finds a typed one with a query, which the typed base class recognizes. Only a class that is
 * constructed with a state machine, or that constructs a typed one, gets that query. Any other
 * counts as wrapped if a field holds it: unlike a typed one, it overrides only what it needs.
 */
public final class WrapperProbe {
    private static final String NOT_WRAPPED =
            ". If it only refers to that state machine, hold it through a Supplier";

    private static final Payload QUERY = Payload.of("does this query reach a typed state machine?");
    private static final ThreadLocal<@Nullable StateMachine> REACHED = new ThreadLocal<>();

    /** The default methods without which a replica gives other results. */
    private static final Set<String> ESSENTIAL =
            Set.of(
                    "apply",
                    "validateProposal",
                    "validateScheduledPayload",
                    "nextScheduledPayload",
                    "commandSchema",
                    "stateHash",
                    "stateHashVersion",
                    "stateHasher");

    private static final ClassValue<AtomicBoolean> MAY_WRAP =
            new ClassValue<>() {
                @Override
                protected AtomicBoolean computeValue(Class<?> type) {
                    return new AtomicBoolean(
                            Arrays.stream(type.getDeclaredConstructors())
                                    .flatMap(each -> Arrays.stream(each.getParameterTypes()))
                                    .anyMatch(StateMachine.class::isAssignableFrom));
                }
            };

    private WrapperProbe() {}

    /** Notes the state machines whose constructors are creating a typed one. */
    public static void onCreation() {
        StackWalker.getInstance(StackWalker.Option.RETAIN_CLASS_REFERENCE)
                .forEach(
                        frame -> {
                            if (StateMachine.class.isAssignableFrom(frame.getDeclaringClass())) {
                                MAY_WRAP.get(frame.getDeclaringClass()).set(true);
                            }
                        });
    }

    /** Returns whether a query that has reached a typed state machine is the probe. */
    @SuppressWarnings("ReferenceEquality") // a client may send the same bytes
    public static boolean isProbe(Payload query, StateMachine reached) {
        if (query == QUERY) {
            REACHED.set(reached);
        }
        return query == QUERY;
    }

    /** Throws {@link IllegalArgumentException} if the state machine is such a wrapper. */
    public static void check(StateMachine machine) {
        StateMachine outer = Wrappers.innermost(machine);
        if (outer instanceof LazyResults) {
            return;
        }
        untypedFieldsOf(outer).forEach(inner -> check(outer, inner));
        if (MAY_WRAP.get(outer.getClass()).get() && !inheritedBy(outer).isEmpty()) {
            StateMachine inner = reachedBy(outer);
            if (inner != null) {
                check(outer, inner);
            }
        }
    }

    private static void check(StateMachine outer, StateMachine inner) {
        String wrapping = outer.getClass().getName() + " wraps a " + inner.getClass().getName();
        if (inner instanceof DurableStateMachine && !(outer instanceof DurableStateMachine)) {
            throw new IllegalArgumentException(
                    wrapping
                            + ", whose store would not be opened or committed. Extend"
                            + " ForwardingStateMachine, and implement DurableStateMachine"
                            + NOT_WRAPPED);
        }
        List<Method> shared = inheritedBy(inner);
        List<String> hidden =
                inheritedBy(outer).stream()
                        .filter(each -> !shared.contains(each))
                        .map(Method::getName)
                        .sorted()
                        .toList();
        if (!hidden.isEmpty()) {
            throw new IllegalArgumentException(
                    wrapping
                            + " without forwarding "
                            + hidden
                            + ", so events, timers or checks would be dropped. Extend"
                            + " ForwardingStateMachine, or override those methods"
                            + NOT_WRAPPED);
        }
    }

    private static List<Method> inheritedBy(StateMachine machine) {
        return Arrays.stream(machine.getClass().getMethods())
                .filter(each -> each.getDeclaringClass().equals(StateMachine.class))
                .filter(each -> ESSENTIAL.contains(each.getName()))
                .toList();
    }

    /** Skips the fields of a package that its module does not open. */
    private static List<StateMachine> untypedFieldsOf(StateMachine outer) {
        List<StateMachine> found = new ArrayList<>();
        try {
            for (Class<?> type = outer.getClass(); type != null; type = type.getSuperclass()) {
                for (Field field : type.getDeclaredFields()) {
                    if (!Modifier.isStatic(field.getModifiers())
                            && field.trySetAccessible()
                            && field.get(outer) instanceof StateMachine held) {
                        found.add(Wrappers.innermost(held));
                    }
                }
            }
        } catch (IllegalAccessException | NoClassDefFoundError ignored) {
            // A field's type may belong to an optional library.
        }
        found.removeIf(LazyResults.class::isInstance);
        return found;
    }

    private static @Nullable StateMachine reachedBy(StateMachine outer) {
        try {
            Payload unused = outer.query(QUERY);
        } catch (RuntimeException ignored) {
            // As for any invalid query, no state has changed.
        }
        StateMachine inner = REACHED.get();
        REACHED.remove();
        return inner;
    }
}
