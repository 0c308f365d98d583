package dev.lockstep.raft.spring;

import org.springframework.context.annotation.Condition;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.core.env.Environment;
import org.springframework.core.type.AnnotatedTypeMetadata;

/** Matches while Spring's AOT processor generates the bean definitions. */
final class AotBuild implements Condition {
    static boolean isRunning(Environment environment) {
        return environment.getProperty("spring.aot.processing", Boolean.class, false);
    }

    @Override
    public boolean matches(ConditionContext context, AnnotatedTypeMetadata metadata) {
        return isRunning(context.getEnvironment());
    }
}
