package dev.lockstep.raft.spring;

import dev.lockstep.raft.coordination.Coordination;
import dev.lockstep.raft.node.RaftHost;
import java.util.Optional;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingClass;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.Configuration;

/** The {@code lockstep} health indicator. Boot 3 and 4 have its types in different packages. */
@Configuration(proxyBeanMethods = false)
@Conditional(PropertyCondition.HealthEnabled.class)
final class HealthConfiguration {
    private static final String BEAN = "lockstepHealthIndicator";
    private static final String BOOT_3_TYPE =
            "org.springframework.boot.actuate.health.HealthIndicator";

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(name = BOOT_3_TYPE)
    static final class Boot3 {
        @Bean(BEAN)
        @ConditionalOnMissingBean(name = BEAN)
        org.springframework.boot.actuate.health.HealthIndicator indicator(
                Optional<RaftHost> host, Optional<Coordination> coordination) {
            return () -> {
                HealthReport report = HealthReport.of(host, coordination);
                return org.springframework.boot.actuate.health.Health.status(report.status())
                        .withDetails(report.details())
                        .build();
            };
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(HealthIndicator.class)
    @ConditionalOnMissingClass(BOOT_3_TYPE)
    static final class Boot4 {
        @Bean(BEAN)
        @ConditionalOnMissingBean(name = BEAN)
        HealthIndicator indicator(Optional<RaftHost> host, Optional<Coordination> coordination) {
            return () -> {
                HealthReport report = HealthReport.of(host, coordination);
                return Health.status(report.status()).withDetails(report.details()).build();
            };
        }
    }
}
