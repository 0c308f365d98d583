package dev.lockstep.raft.spring;

import org.springframework.context.annotation.Condition;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.type.AnnotatedTypeMetadata;

/** Conditions that select between member and client. They recognize seeds in a YAML list too. */
final class Mode {
    private Mode() {}

    private static boolean hasSeeds(ConditionContext context) {
        return new EnvironmentSettings((ConfigurableEnvironment) context.getEnvironment())
                .has("client.seeds");
    }

    static final class Client implements Condition {
        @Override
        public boolean matches(ConditionContext context, AnnotatedTypeMetadata metadata) {
            return hasSeeds(context);
        }
    }

    static final class Member implements Condition {
        @Override
        public boolean matches(ConditionContext context, AnnotatedTypeMetadata metadata) {
            return !hasSeeds(context);
        }
    }
}
