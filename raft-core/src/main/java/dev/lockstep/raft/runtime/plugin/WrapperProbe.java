package dev.lockstep.raft.runtime.plugin;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.spi.LazyResults;
import dev.lockstep.raft.spi.StateMachine;
import java.lang.reflect.Method;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Refuses a state machine that passes only its basic methods on to a typed one. It sends a query,
 * which the typed base class recognizes. Only a class that is constructed with a state machine, or
 * that constructs a typed one, gets that query.
 */
public final class WrapperProbe {
    private static final Payload QUERY = Payload.of("does this query reach a typed state machine?");
    private static final ThreadLocal<@Nullable StateMachine> REACHED = new ThreadLocal<>();

    /** The default methods without which a replica gives other results. */
    private static final Set<String> ESSENTIAL =
            Set.of(
                    "apply",
                    "validateProposal",
                    "nextScheduledPayload",
                    "commandSchema",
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
        if (!MAY_WRAP.get(outer.getClass()).get() || outer instanceof LazyResults) {
            return;
        }
        List<Method> inherited =
                Arrays.stream(outer.getClass().getMethods())
                        .filter(each -> each.getDeclaringClass().equals(StateMachine.class))
                        .filter(each -> ESSENTIAL.contains(each.getName()))
                        .toList();
        StateMachine inner = inherited.isEmpty() ? null : reachedBy(outer);
        if (inner == null) {
            return;
        }
        List<Method> shared = List.of(inner.getClass().getMethods());
        List<String> hidden =
                inherited.stream()
                        .filter(each -> !shared.contains(each))
                        .map(Method::getName)
                        .sorted()
                        .toList();
        if (!hidden.isEmpty()) {
            throw new IllegalArgumentException(
                    outer.getClass().getName()
                            + " wraps a "
                            + inner.getClass().getName()
                            + " without forwarding "
                            + hidden
                            + ", so events, timers or checks would be dropped. Extend"
                            + " ForwardingStateMachine");
        }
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
