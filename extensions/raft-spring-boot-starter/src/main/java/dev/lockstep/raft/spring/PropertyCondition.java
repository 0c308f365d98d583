package dev.lockstep.raft.spring;

import org.springframework.context.annotation.Condition;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.type.AnnotatedTypeMetadata;

/**
 * A condition on the deployment's properties. An AOT build does not know them, so there every such
 * condition matches, and {@link AotBeanSelector} evaluates it at startup.
 */
abstract class PropertyCondition implements Condition {
    abstract boolean holds(ConfigurableEnvironment environment);

    @Override
    public final boolean matches(ConditionContext context, AnnotatedTypeMetadata metadata) {
        return AotBuild.isRunning(context.getEnvironment())
                || holds((ConfigurableEnvironment) context.getEnvironment());
    }

    private static boolean isTrueOrUnset(ConfigurableEnvironment environment, String key) {
        return Boolean.parseBoolean(environment.getProperty(key, "true"));
    }

    /** Recognizes seeds in a YAML list too. */
    private static boolean hasSeeds(ConfigurableEnvironment environment) {
        return new EnvironmentSettings(environment).has("client.seeds");
    }

    static final class StarterEnabled extends PropertyCondition {
        @Override
        boolean holds(ConfigurableEnvironment environment) {
            return isTrueOrUnset(environment, "lockstep.enabled");
        }
    }

    static final class Client extends PropertyCondition {
        @Override
        boolean holds(ConfigurableEnvironment environment) {
            return hasSeeds(environment);
        }
    }

    static final class Member extends PropertyCondition {
        @Override
        boolean holds(ConfigurableEnvironment environment) {
            return !hasSeeds(environment);
        }
    }

    static final class CoordinationEnabled extends PropertyCondition {
        @Override
        boolean holds(ConfigurableEnvironment environment) {
            return isTrueOrUnset(environment, "lockstep.coordination.enabled");
        }
    }

    static final class HealthEnabled extends PropertyCondition {
        @Override
        boolean holds(ConfigurableEnvironment environment) {
            boolean byDefault =
                    environment.getProperty(
                            "management.health.defaults.enabled", Boolean.class, true);
            return environment.getProperty(
                    "management.health.lockstep.enabled", Boolean.class, byDefault);
        }
    }
}
