package dev.lockstep.raft.spring;

import dev.lockstep.raft.metrics.micrometer.MicrometerTracing;
import io.micrometer.observation.ObservationRegistry;
import io.micrometer.tracing.CurrentTraceContext;
import io.micrometer.tracing.TraceContext;
import io.micrometer.tracing.Tracer;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/** Turns tracing on if the application has a tracer. */
@Configuration(proxyBeanMethods = false)
@ConditionalOnClass(Tracer.class)
final class TracingConfiguration {
    /** Looks the beans up late, because Boot 3 and 4 define them in different configurations. */
    @Bean
    @ConditionalOnMissingBean
    @Nullable MicrometerTracing lockstepTracing(
            ObjectProvider<Tracer> tracers, ObjectProvider<ObservationRegistry> registries) {
        Tracer tracer = tracers.getIfUnique();
        if (tracer == null || tracer.equals(Tracer.NOOP)) {
            return null;
        }
        ObservationRegistry registry = registries.getIfUnique();
        return registry == null
                ? null
                : MicrometerTracing.of(registry, () -> capture(tracer.currentTraceContext()));
    }

    /** Covers spans that were started without an observation. */
    private static Executor capture(CurrentTraceContext current) {
        TraceContext caller = current.context();
        if (caller == null) {
            return Runnable::run;
        }
        return task -> {
            CurrentTraceContext.Scope scope = current.maybeScope(caller);
            try (scope) {
                task.run();
            }
        };
    }
}
