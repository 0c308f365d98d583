package dev.lockstep.raft.spring;

import dev.lockstep.raft.spi.CheckpointStateMachine;
import dev.lockstep.raft.spi.DurableStateMachine;
import dev.lockstep.raft.spi.PublishingStateMachine;
import dev.lockstep.raft.spi.StateMachine;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.aop.TargetSource;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.support.AopUtils;
import org.springframework.util.ClassUtils;

/**
 * Chooses between a state machine bean and the object behind its Spring proxy.
 *
 * <p>A proxy that forwards every call stays, because its advice may matter, as a transaction does.
 * A class proxy cannot forward a final method, which would run on the proxy's own empty fields, and
 * an interface proxy may hide an interface that the host looks for. Those are bypassed.
 */
final class StateMachineProxies {
    private static final Logger LOG = LoggerFactory.getLogger(StateMachineProxies.class);
    private static final List<Class<?>> INTERFACES =
            List.of(
                    StateMachine.class,
                    PublishingStateMachine.class,
                    DurableStateMachine.class,
                    CheckpointStateMachine.class);

    private StateMachineProxies() {}

    /** Returns the objects that the host must call, by bean name. */
    static Map<String, StateMachine> resolve(Map<String, StateMachine> beans) {
        Map<String, StateMachine> machines = new LinkedHashMap<>();
        beans.forEach((name, bean) -> machines.put(name, resolve(name, bean)));
        return machines;
    }

    private static StateMachine resolve(String name, StateMachine bean) {
        if (!(bean instanceof Advised proxy)) {
            if (skipsFinalMethods(bean)) {
                throw unusable(name, "cannot forward final methods and hides its target", null);
            }
            return bean;
        }
        if (!(target(name, proxy.getTargetSource()) instanceof StateMachine target)) {
            return bean; // the advice itself is the state machine
        }
        StateMachine inner = resolve(name, target);
        if (!proxy.getTargetSource().isStatic()) {
            // A refresh or swap must not replace the state under the replica.
            return bypass(name, inner, "its target can be replaced");
        } else if (skipsFinalMethods(bean)) {
            return bypass(name, inner, "it cannot forward final methods");
        } else if (INTERFACES.stream().anyMatch(i -> i.isInstance(inner) && !i.isInstance(bean))) {
            return bypass(name, inner, "it hides a state machine interface");
        }
        return isSame(inner, target) ? bean : bypass(name, inner, "it calls a bypassed proxy");
    }

    private static @Nullable Object target(String name, TargetSource source) {
        Object first;
        Object second;
        try {
            first = source.getTarget();
            second = source.isStatic() ? first : source.getTarget();
        } catch (Exception e) {
            throw unusable(name, "has no target at startup", e);
        }
        if (!isSame(first, second)) {
            throw unusable(name, "spreads calls over several objects", null);
        }
        return first;
    }

    @SuppressWarnings("ReferenceEquality") // a proxy may equal its target
    private static boolean isSame(@Nullable Object one, @Nullable Object other) {
        return one == other;
    }

    private static boolean skipsFinalMethods(StateMachine bean) {
        return AopUtils.isCglibProxy(bean)
                && Arrays.stream(ClassUtils.getUserClass(bean).getMethods())
                        .filter(method -> Modifier.isFinal(method.getModifiers()))
                        .anyMatch(StateMachineProxies::isCalledByHost);
    }

    private static boolean isCalledByHost(Method method) {
        return INTERFACES.stream().anyMatch(type -> ClassUtils.hasMethod(type, method));
    }

    private static StateMachine bypass(String name, StateMachine target, String reason) {
        LOG.warn(
                "Group '{}' bypasses the proxy of its state machine bean, because {}. Aspects and"
                        + " annotations such as @Transactional do not apply to the group's calls.",
                name,
                reason);
        return target;
    }

    private static IllegalStateException unusable(
            String name, String reason, @Nullable Exception cause) {
        return new IllegalStateException(
                "the state machine bean '"
                        + name
                        + "' is a proxy that "
                        + reason
                        + ". No group was opened and the data is unchanged. Make the bean a"
                        + " singleton without this proxy",
                cause);
    }
}
