package dev.lockstep.raft.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import dev.lockstep.raft.coordination.Coordination;
import jakarta.annotation.PostConstruct;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Flow;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.aop.config.AopConfigUtils;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.context.annotation.ImportCandidates;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Lazy;
import org.springframework.core.Ordered;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.util.ClassUtils;

/** Checks that an application starts only if each of its annotated methods is guarded. */
class WithLockStartupTest {
    private final ApplicationContextRunner application =
            new ApplicationContextRunner()
                    .withConfiguration(AutoConfigurations.of(WithLockAutoConfiguration.class));

    static class Valid {
        @WithLock(key = "#p0.![#this.strip()][0].concat(T(java.io.File).separator) + #a1")
        void run(List<String> items, int shelf) {}
    }

    static class FinalMethod {
        @WithLock(key = "'a'")
        final void run() {}
    }

    static class PrivateMethod {
        @SuppressWarnings("UnusedMethod") // only its annotation matters
        @WithLock(key = "'a'")
        private void run() {}
    }

    static class StaticMethod {
        @WithLock(key = "'a'")
        static void run() {}

        void keepInstantiable() {}
    }

    static final class FinalClass extends Valid {}

    static class Lifecycle {
        @PostConstruct
        @WithLock(key = "'a'")
        void run() {}
    }

    static class Disposable implements DisposableBean {
        @Override
        @WithLock(key = "'a'")
        public void destroy() {}
    }

    static class Injected {
        @Autowired
        @WithLock(key = "'a'")
        void run(Valid other) {}
    }

    static class Migration {
        @WithLock(key = "'a'")
        void migrate() {}
    }

    static class InitMethod {
        @Bean(initMethod = "migrate")
        Migration migration() {
            return new Migration();
        }
    }

    static class Returns<T> {
        @WithLock(key = "'a'")
        T run(T result) {
            return result;
        }
    }

    static class ReturnsFuture extends Returns<CompletableFuture<String>> {}

    static class ReturnsStages extends Returns<List<CompletionStage<String>>> {}

    static class ReturnsPublisher extends Returns<Flow.Publisher<String>> {}

    static class ReturnsStream extends Returns<Stream<String>> {}

    static class BadSyntax {
        @WithLock(key = "'a' +")
        void run() {}
    }

    static class UnquotedText {
        @WithLock(key = "stock/#p0")
        void run(String item) {}
    }

    /** This module is compiled without {@code -parameters}. */
    static class UnknownName {
        @WithLock(key = "'stock/' + #item")
        void run(String item) {}
    }

    static class UnstableKey {
        @WithLock(key = "'stock/' + #p0")
        void run(byte[] item) {}
    }

    static class NoKey {
        @WithLock
        void run() {}
    }

    static class KeyAndKeys {
        @WithLock(key = "'a'", keys = "'b'")
        void run() {}
    }

    static class NoUnit {
        @WithLock(key = "'a'", waitTime = "5")
        void run() {}
    }

    static class UnknownProperty {
        @WithLock(key = "'a'", waitTime = "${missing}")
        void run() {}
    }

    @Lazy
    static class LazyBean extends FinalMethod {}

    @EnableTransactionManagement
    static class NotInInterface implements Runnable {
        @Override
        @Transactional
        public void run() {}

        @WithLock(key = "'a'")
        public void other() {}
    }

    static class CircularJob {
        @Autowired CircularJob self;

        @Scheduled(fixedDelay = 1)
        @WithLock(key = "'a'")
        void run() {}
    }

    record Processor(Valid early) implements BeanPostProcessor, Ordered {
        @Override
        public int getOrder() {
            return 0;
        }
    }

    static Stream<Arguments> unguardable() {
        return Stream.of(
                arguments(FinalMethod.class, "Remove that modifier"),
                arguments(PrivateMethod.class, "Remove that modifier"),
                arguments(StaticMethod.class, "Remove that modifier"),
                arguments(FinalClass.class, "final or sealed class"),
                arguments(Lifecycle.class, "lifecycle method"),
                arguments(Disposable.class, "lifecycle method"),
                arguments(Injected.class, "lifecycle method"),
                arguments(InitMethod.class, "lifecycle method"),
                arguments(ReturnsFuture.class, "outlast the lock"),
                arguments(ReturnsStages.class, "outlast the lock"),
                arguments(ReturnsPublisher.class, "outlast the lock"),
                arguments(ReturnsStream.class, "outlast the lock"),
                arguments(BadSyntax.class, "key \"'a' +\" is invalid"),
                arguments(UnquotedText.class, "single quotes"),
                arguments(UnknownName.class, "-parameters"),
                arguments(UnstableKey.class, "byte[] may differ"),
                arguments(NoKey.class, "either key or keys"),
                arguments(KeyAndKeys.class, "either key or keys"),
                arguments(NoUnit.class, "must have a unit"),
                arguments(UnknownProperty.class, "${missing}"),
                arguments(LazyBean.class, "Remove that modifier"),
                arguments(NotInInterface.class, "only the methods of its interfaces"),
                arguments(CircularJob.class, "circular reference"),
                arguments(Processor.class, "a post-processor needs"));
    }

    @ParameterizedTest
    @MethodSource("unguardable")
    void methodThatCannotBeGuardedFailsTheStart(Class<?> bean, String message) {
        assertRefused(
                application
                        .withAllowCircularReferences(true)
                        .withBean(
                                Coordination.class,
                                () -> {
                                    throw new AssertionError("the start has not failed");
                                },
                                definition -> definition.setLazyInit(true))
                        .withUserConfiguration(Valid.class, bean),
                message);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void disabledStarterFailsTheStart(boolean lazy) {
        ClassLoader loader = getClass().getClassLoader();
        Class<?>[] starter =
                ImportCandidates.load(AutoConfiguration.class, loader).getCandidates().stream()
                        .filter(name -> name.startsWith("dev.lockstep."))
                        .map(name -> ClassUtils.resolveClassName(name, loader))
                        .toArray(Class<?>[]::new);
        assertRefused(
                new ApplicationContextRunner()
                        .withConfiguration(AutoConfigurations.of(starter))
                        .withPropertyValues("lockstep.enabled=false")
                        .withBean(Valid.class, Valid::new, bean -> bean.setLazyInit(lazy)),
                "there is no Coordination bean");
    }

    static class Unused {}

    @Test
    void applicationWithoutTheAnnotationGetsNoProxyAndNoEarlyBean() {
        application
                .withBean("unused", Unused.class, Unused::new, bean -> bean.setLazyInit(true))
                .run(
                        context -> {
                            assertThat(context)
                                    .doesNotHaveBean(AopConfigUtils.AUTO_PROXY_CREATOR_BEAN_NAME);
                            assertThat(context.getBeanFactory().containsSingleton("unused"))
                                    .isFalse();
                            assertThat(context.getBeansOfType(Object.class).values())
                                    .noneMatch(AopUtils::isAopProxy);
                        });
    }

    private static void assertRefused(ApplicationContextRunner runner, String message) {
        runner.run(
                context ->
                        assertThat(context)
                                .getFailure()
                                .hasStackTraceContaining("@WithLock cannot guard")
                                .hasStackTraceContaining(message));
    }
}
