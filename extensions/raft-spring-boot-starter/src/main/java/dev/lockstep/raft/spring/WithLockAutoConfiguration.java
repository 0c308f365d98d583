package dev.lockstep.raft.spring;

import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Role;

/**
 * Enables {@link WithLock}. It has no condition, so that an application that uses the annotation
 * while the starter is disabled fails to start, and does not run without its locks.
 */
@AutoConfiguration("withLockstepLockAutoConfiguration")
@Role(BeanDefinition.ROLE_INFRASTRUCTURE)
final class WithLockAutoConfiguration {
    WithLockAutoConfiguration() {}

    @Bean
    @Role(BeanDefinition.ROLE_INFRASTRUCTURE)
    static WithLockPostProcessor withLockstepLockPostProcessor() {
        return new WithLockPostProcessor();
    }
}
