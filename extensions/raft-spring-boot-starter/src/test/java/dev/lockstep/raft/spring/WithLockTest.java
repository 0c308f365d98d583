package dev.lockstep.raft.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.client.ClientServer;
import dev.lockstep.raft.coordination.Coordination;
import dev.lockstep.raft.coordination.FencedLock;
import dev.lockstep.raft.coordination.LockLostException;
import dev.lockstep.raft.coordination.Permit;
import dev.lockstep.raft.coordination.inspect.LockKind;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.testkit.cluster.RaftCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import org.aopalliance.intercept.MethodInterceptor;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.aop.AopAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.cache.Cache;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.cache.concurrent.ConcurrentMapCacheManager;
import org.springframework.context.ApplicationContext;
import org.springframework.core.Ordered;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.EnableAsync;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.AbstractPlatformTransactionManager;
import org.springframework.transaction.support.DefaultTransactionStatus;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** Calls annotated methods. {@link WithLockStartupTest} has those that cannot be guarded. */
class WithLockTest {
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    private static RaftCluster cluster;
    private static Coordination coordination;

    private final Transactions transactions = new Transactions();

    @BeforeAll
    static void open() {
        cluster =
                RaftCluster.real(1)
                        .options(RaftOptions.defaults().with().proposalTimeout(TIMEOUT).build());
        coordination = Coordination.builder().leaseTtl(TIMEOUT).open(cluster.host("n1"));
        cluster.client(Coordination.DEFAULT_GROUP).awaitReady().join();
    }

    @AfterAll
    static void close() {
        coordination.close();
        cluster.close();
    }

    @AfterEach
    void nothingStaysHeld() {
        assertThat(lock("a").getHoldCount()).isZero();
        assertThat(lock("b").getHoldCount()).isZero();
        assertThatThrownBy(CurrentLock::token).isInstanceOf(IllegalStateException.class);
    }

    static class Shop {
        @WithLock(key = "'stock/' + #p0")
        public <T> T locked(Object item, Callable<T> work) throws Exception {
            return work.call();
        }

        @WithLock(key = "'stock/' + #p0")
        @Transactional
        public <T> T transacted(String item, Callable<T> work) throws Exception {
            return work.call();
        }

        @WithLock(
                keys = {"'stock/' + #p0", "#p1.!['stock/' + #this]"},
                waitTime = "0s")
        @Transactional
        public <T> T several(String item, List<?> more, Callable<T> work) throws Exception {
            return work.call();
        }

        @WithLock(keys = "#p0")
        public long named(String... names) {
            return CurrentLock.tokenOf(names[0]);
        }

        @WithLock(key = "'stock/a'")
        @Transactional(propagation = Propagation.REQUIRES_NEW)
        public void separately() {}

        @WithLock(key = "#p0", waitTime = "${shop.wait:0s}")
        long impatient(String name) {
            return CurrentLock.token();
        }

        @WithLock(key = "'stock/a'")
        @Cacheable("tokens")
        public long cached() {
            return CurrentLock.token();
        }

        @WithLock(key = "'stock/a'")
        @Async
        @Transactional
        public void later(CompletableFuture<Boolean> held) {
            held.complete(lock("a").isHeldByCurrentThread());
        }

        @WithLock(key = "'stock/a'")
        public long passThis(Function<Shop, Long> helper) {
            return helper.apply(this);
        }

        @WithLock(key = "'stock/a'")
        public long callWithSameKey() {
            return impatient("stock/a");
        }
    }

    interface Till<T> {
        @WithLock(key = "'stock/' + #p0")
        long sell(T item);
    }

    static class TransactedTill implements Till<String> {
        @Override
        @Transactional
        public long sell(String item) {
            return CurrentLock.token();
        }
    }

    @EnableTransactionManagement
    static class DefaultOrder {}

    @EnableTransactionManagement(order = Ordered.HIGHEST_PRECEDENCE)
    static class TransactionsFirst {}

    @EnableAsync
    static class AsyncLast {}

    @EnableAsync(order = Ordered.HIGHEST_PRECEDENCE)
    static class AsyncFirst {}

    @EnableCaching(order = Ordered.HIGHEST_PRECEDENCE)
    static class Caching {}

    @ParameterizedTest
    @ValueSource(classes = {DefaultOrder.class, TransactionsFirst.class})
    void lockSurroundsTheTransaction(Class<?> order) {
        application(order, Shop.class)
                .run(context -> shop(context).transacted("a", CurrentLock::token));
        assertThat(transactions.events).containsExactly("begin locked", "commit locked");
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void annotationOnAGenericInterfaceAppliesToBothKindsOfProxy(boolean classProxy) {
        application(DefaultOrder.class, TransactedTill.class)
                .withConfiguration(AutoConfigurations.of(AopAutoConfiguration.class))
                .withPropertyValues("spring.aop.proxy-target-class=" + classProxy)
                .run(
                        context -> {
                            assertThat(AopUtils.isCglibProxy(till(context))).isEqualTo(classProxy);
                            assertThat(till(context).sell("a")).isPositive();
                        });
        assertThat(transactions.events).containsExactly("begin locked", "commit locked");
    }

    static class PlainTill {
        public long sell(String item) {
            return lock(item).token();
        }
    }

    static class InheritedTill extends PlainTill implements Till<String> {}

    /** The compiler gives a public subclass a bridge for each public method. */
    public static class PublicShop extends Shop {}

    @Test
    void inheritedMethodsAreLocked() {
        application(InheritedTill.class, PublicShop.class)
                .run(
                        context -> {
                            assertThat(till(context).sell("a")).isPositive();
                            assertThat(shop(context).locked("a", CurrentLock::token)).isPositive();
                        });
    }

    @Test
    void methodThatAdviceImplementsIsLocked() {
        var repository = new ProxyFactory(new Object());
        repository.addInterface(Till.class);
        repository.addAdvice(
                (MethodInterceptor)
                        call ->
                                call.getMethod().getName().equals("sell")
                                        ? (Object) lock("a").token()
                                        : call.proceed());
        application()
                .withBean(Till.class, () -> (Till<?>) repository.getProxy())
                .run(context -> assertThat(till(context).sell("a")).isPositive());
    }

    @Test
    void eachOfSeveralKeysHasItsLockAndToken() {
        withShop(
                shop -> {
                    shop.several(
                            "b",
                            List.of("a", "b"),
                            () -> {
                                assertThat(CurrentLock.tokenOf("stock/a"))
                                        .isEqualTo(lock("a").token())
                                        .isLessThan(CurrentLock.tokenOf("stock/b"));
                                return assertThatThrownBy(CurrentLock::token)
                                        .hasMessageContaining("CurrentLock.tokenOf(name)");
                            });
                    assertThat(shop.named("stock/b", "stock/a")).isPositive();
                });
        assertThat(transactions.events).containsExactly("begin locked", "commit locked");
    }

    @Test
    void losingOneOfSeveralLocksRollsBack() {
        withShop(
                shop ->
                        assertThatThrownBy(() -> shop.several("a", List.of("b"), () -> lose("b")))
                                .isInstanceOf(LockLostException.class)
                                .hasMessageContaining("stock/b"));
        assertThat(transactions.events).containsExactly("begin locked", "rollback locked");
    }

    @Test
    void callThatLacksOneOfSeveralLocksDoesNotRun() {
        withShop(
                shop -> {
                    try (Permit _ = lock("b").acquireAsync().join()) {
                        assertThatThrownBy(() -> shop.several("a", List.of("b"), () -> 1))
                                .isInstanceOf(LockNotAcquiredException.class);
                    }
                    for (Object invalid : new Object[] {null, 1.5, "b".repeat(200)}) {
                        List<Object> more = Collections.singletonList(invalid);
                        assertThatThrownBy(() -> shop.several("a", more, () -> 1))
                                .isInstanceOf(IllegalArgumentException.class);
                    }
                    assertThatThrownBy(shop::named).hasMessageContaining("at least one name");
                });
        assertThat(transactions.events).isEmpty();
    }

    @Test
    void callersTransactionKeepsTheLockUntilItCompletes() {
        withShop(
                shop -> {
                    inTransaction(() -> shop.locked("a", () -> 1));
                    inTransaction(() -> shop.transacted("a", () -> 1));
                });
        assertThat(transactions.events)
                .containsExactly("begin free", "commit locked", "begin free", "commit locked");
    }

    @Test
    void separateTransactionReleasesTheLockAtItsOwnCommit() {
        withShop(
                shop ->
                        new TransactionTemplate(transactions)
                                .executeWithoutResult(status -> shop.separately()));
        assertThat(transactions.events)
                .containsExactly("begin free", "begin locked", "commit locked", "commit free");
    }

    @Test
    void lossDuringTheMethodIsReportedAndRollsBack() {
        withShop(
                shop -> {
                    assertThatThrownBy(() -> shop.locked("a", () -> lose("a")))
                            .isInstanceOf(LockLostException.class);
                    assertThatThrownBy(() -> shop.transacted("a", () -> lose("a")))
                            .isInstanceOf(LockLostException.class)
                            .hasMessageContaining("stock/a");
                });
        assertThat(transactions.events).containsExactly("begin locked", "rollback free");
    }

    @Test
    void lossBeforeTheCallersCommitRollsBack() {
        withShop(
                shop -> {
                    Callable<Long> work = () -> shop.locked("a", () -> 1L) + lose("a");
                    assertThatThrownBy(() -> inTransaction(work))
                            .isInstanceOf(LockLostException.class);
                });
        assertThat(transactions.events).containsExactly("begin free", "rollback free");
    }

    @Test
    void callThatHasCommittedReturns() {
        transactions.duringCommit = () -> lose("a");
        withShop(
                shop -> {
                    assertThat(shop.transacted("a", () -> 1)).isOne();
                    Callable<Integer> work =
                            () -> new TransactionTemplate(transactions).execute(status -> 2);
                    assertThat(shop.locked("a", work)).isEqualTo(2);
                });
    }

    @Test
    void lossInALaterBeforeCommitListenerRollsBack() {
        Callable<Integer> work =
                () -> {
                    TransactionSynchronizationManager.registerSynchronization(
                            new TransactionSynchronization() {
                                @Override
                                public void beforeCommit(boolean readOnly) {
                                    lose("a");
                                }
                            });
                    return 1;
                };
        withShop(
                shop ->
                        assertThatThrownBy(() -> shop.transacted("a", work))
                                .isInstanceOf(LockLostException.class));
        assertThat(transactions.events).containsExactly("begin locked", "rollback free");
    }

    @Test
    void transactionThatTheMethodBeginsRollsBackAfterALoss() {
        Callable<Long> work =
                () -> new TransactionTemplate(transactions).execute(status -> lose("a"));
        withShop(
                shop ->
                        assertThatThrownBy(() -> shop.locked("a", work))
                                .isInstanceOf(LockLostException.class));
        assertThat(transactions.events).containsExactly("begin locked", "rollback free");
    }

    @Test
    void listenerOfACommittedCallMayCommitAfterALoss() {
        TransactionTemplate receipt = new TransactionTemplate(transactions);
        receipt.setPropagationBehavior(TransactionDefinition.PROPAGATION_REQUIRES_NEW);
        Callable<Integer> work =
                () -> {
                    TransactionSynchronizationManager.registerSynchronization(
                            new TransactionSynchronization() {
                                @Override
                                public void afterCommit() {
                                    receipt.executeWithoutResult(status -> lose("a"));
                                }
                            });
                    return 1;
                };
        withShop(shop -> assertThat(shop.transacted("a", work)).isOne());
        assertThat(transactions.events).endsWith("commit locked", "begin locked", "commit free");
    }

    @Test
    void lossDoesNotHideTheMethodsException() {
        for (Exception own : List.of(new IOException("commits"), new ArithmeticException())) {
            Callable<Long> work =
                    () -> {
                        lose("a");
                        throw own;
                    };
            withShop(shop -> assertThatThrownBy(() -> shop.transacted("a", work)).isSameAs(own));
            assertThat(own.getSuppressed()).singleElement().isInstanceOf(LockLostException.class);
        }
        assertThat(transactions.events).noneMatch(event -> event.startsWith("commit"));
    }

    @Test
    void nestedCallThatAcquiresAgainDoesNotHideALoss() {
        withShop(
                shop -> {
                    Callable<Long> work =
                            () -> {
                                lose("a");
                                assertThatThrownBy(() -> shop.impatient("stock/a"))
                                        .isInstanceOf(LockLostException.class);
                                return shop.locked("a", CurrentLock::token);
                            };
                    assertThatThrownBy(() -> shop.transacted("a", work))
                            .isInstanceOf(LockLostException.class);
                });
        assertThat(transactions.events).containsExactly("begin locked", "rollback locked");
    }

    @Test
    void nestedCallsSeeTheTokenOfTheirOwnLock() {
        withShop(
                shop ->
                        shop.locked(
                                "a",
                                () -> {
                                    long token = lock("a").token();
                                    assertThat(shop.impatient("stock/a")).isEqualTo(token);
                                    assertThat(shop.impatient("stock/b")).isGreaterThan(token);
                                    assertThat(CurrentLock.token()).isEqualTo(token);
                                    return token;
                                }));
    }

    @Test
    void callOnThisGetsATokenOnlyUnderTheSameKey() {
        withShop(
                shop -> {
                    assertThat(shop.callWithSameKey()).isPositive();
                    assertThatThrownBy(() -> shop.passThis(self -> self.cached()))
                            .hasMessageContaining("cached has not taken its lock");
                });
    }

    @Test
    void callIsRefusedAfterItsTimeToWait() {
        Permit other = lock("a").acquireAsync().join();
        try (other) {
            application(Shop.class)
                    .withPropertyValues("shop.wait=20ms")
                    .run(
                            context ->
                                    assertThatThrownBy(() -> shop(context).impatient("stock/a"))
                                            .isInstanceOf(LockNotAcquiredException.class)
                                            .hasMessageContaining("stock/a within 20 ms"));
        }
    }

    @Test
    void interruptRefusesACallButDoesNotPreventARelease() {
        withShop(
                shop -> {
                    shop.locked(
                            "a",
                            () -> {
                                Thread.currentThread().interrupt();
                                return 1;
                            });
                    assertThatThrownBy(() -> shop.transacted("a", () -> 1))
                            .isInstanceOf(LockNotAcquiredException.class)
                            .hasCauseInstanceOf(InterruptedException.class);
                    assertThat(Thread.interrupted()).isTrue();
                    lock("a").acquireAsync().get(2, TimeUnit.MINUTES).close();
                });
        assertThat(transactions.events).isEmpty();
    }

    @Test
    void invalidKeyRefusesTheCall() {
        withShop(
                shop -> {
                    for (Object item : new Object[] {null, new Object(), 1.5, "x".repeat(200)}) {
                        assertThatThrownBy(() -> shop.locked(item, () -> 1))
                                .isInstanceOf(IllegalArgumentException.class)
                                .hasMessageContaining("Shop.locked did not run");
                    }
                    for (String name : new String[] {null, ""}) {
                        assertThatThrownBy(() -> shop.impatient(name))
                                .isInstanceOf(IllegalArgumentException.class);
                    }
                    assertThat(shop.locked(7L, () -> lock("7").getHoldCount())).isOne();
                });
    }

    @Test
    void futureThatTheSignatureConcealsIsRefusedAndRollsBack() {
        withShop(
                shop ->
                        assertThatThrownBy(() -> shop.transacted("a", CompletableFuture<Void>::new))
                                .hasMessageContaining("can outlast the lock"));
        assertThat(transactions.events).containsExactly("begin locked", "rollback locked");
    }

    @ParameterizedTest
    @ValueSource(classes = {AsyncLast.class, AsyncFirst.class})
    void asyncMethodIsLockedOnItsOwnThread(Class<?> order) {
        application(order, DefaultOrder.class, Shop.class)
                .withConfiguration(AutoConfigurations.of(AopAutoConfiguration.class))
                .run(
                        context -> {
                            var held = new CompletableFuture<Boolean>();
                            shop(context).later(held);
                            assertThat(held).succeedsWithin(TIMEOUT).isEqualTo(true);
                            lock("a").acquireAsync().join().close();
                        });
    }

    @Test
    void cacheIsReadUnderTheLock() {
        List<Boolean> held = new ArrayList<>();
        Supplier<ConcurrentMapCacheManager> caches =
                () ->
                        new ConcurrentMapCacheManager() {
                            @Override
                            public Cache getCache(String name) {
                                held.add(lock("a").isHeldByCurrentThread());
                                return super.getCache(name);
                            }
                        };
        application(Caching.class, Shop.class)
                .withBean(ConcurrentMapCacheManager.class, caches)
                .run(
                        context ->
                                assertThat(shop(context).cached())
                                        .isEqualTo(shop(context).cached()));
        assertThat(held).containsOnly(true);
    }

    @EnableScheduling
    static class Job {
        private final CompletableFuture<Boolean> held = new CompletableFuture<>();

        @Scheduled(initialDelay = 0)
        @WithLock(key = "'stock/job'")
        void run() {
            held.complete(lock("job").isHeldByCurrentThread());
        }

        CompletableFuture<Boolean> held() {
            return held;
        }
    }

    @Test
    void scheduledMethodIsLocked() {
        application(Job.class)
                .run(
                        context ->
                                assertThat(context.getBean(Job.class).held())
                                        .succeedsWithin(TIMEOUT)
                                        .isEqualTo(true));
    }

    static class CircularShop extends Shop {
        @Autowired Customer customer;
    }

    static class Customer {
        @Autowired Shop shop;
    }

    @ParameterizedTest
    @ValueSource(classes = {DefaultOrder.class, Object.class})
    void beanInACircularReferenceIsLocked(Class<?> configuration) {
        application(configuration, CircularShop.class, Customer.class)
                .withAllowCircularReferences(true)
                .run(
                        context -> {
                            Shop shop = context.getBean(Customer.class).shop;
                            assertThat(shop).isSameAs(shop(context));
                            assertThat(shop.transacted("a", () -> lock("a").getHoldCount()))
                                    .isOne();
                        });
    }

    @Test
    @Tag("slow")
    void memberAndRemoteClientExcludeEachOther(@TempDir Path directory) {
        Applications.in(directory)
                .withPropertyValues("lockstep.client-server.listen=127.0.0.1:0")
                .withBean(Shop.class)
                .run(
                        member ->
                                Applications.in(directory)
                                        .withPropertyValues(
                                                "lockstep.cluster=local",
                                                "lockstep.client.seeds="
                                                        + member.getBean(ClientServer.class)
                                                                .address())
                                        .withBean(Shop.class)
                                        .run(
                                                client -> {
                                                    assertExcludes(shop(member), shop(client));
                                                    assertExcludes(shop(client), shop(member));
                                                }));
    }

    private static void assertExcludes(Shop holder, Shop other) throws Exception {
        holder.locked(
                "a",
                () ->
                        assertThatThrownBy(() -> other.impatient("stock/a"))
                                .isInstanceOf(LockNotAcquiredException.class));
    }

    private interface ShopTest {
        void run(Shop shop) throws Exception;
    }

    private void withShop(ShopTest test) {
        application(DefaultOrder.class, Shop.class).run(context -> test.run(shop(context)));
    }

    private ApplicationContextRunner application(Class<?>... beans) {
        return new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(WithLockAutoConfiguration.class))
                .withInitializer(
                        context -> {
                            var factory = context.getBeanFactory();
                            factory.registerSingleton("coordination", coordination);
                            factory.registerSingleton("transactions", transactions);
                        })
                .withUserConfiguration(beans);
    }

    private void inTransaction(Callable<?> work) throws Exception {
        var status = transactions.getTransaction(TransactionDefinition.withDefaults());
        work.call();
        transactions.commit(status);
    }

    private static Shop shop(ApplicationContext context) {
        return context.getBean(Shop.class);
    }

    @SuppressWarnings("unchecked") // every till here sells strings
    private static Till<String> till(ApplicationContext context) {
        return context.getBean(Till.class);
    }

    private static FencedLock lock(String item) {
        return coordination.lock("stock/" + item);
    }

    private static long lose(String item) {
        long token = lock(item).token();
        CompletableFuture<Void> lost = lock(item).lost();
        coordination.inspector().revokeLock(LockKind.LOCK, "stock/" + item, token).join();
        lost.join();
        return token;
    }

    /** Records whether the thread holds the lock {@code stock/a} at each step. */
    @SuppressWarnings("serial") // never serialized
    private static final class Transactions extends AbstractPlatformTransactionManager {
        final List<String> events = new ArrayList<>();
        Runnable duringCommit = () -> {};

        private void record(String step) {
            events.add(step + (lock("a").isHeldByCurrentThread() ? " locked" : " free"));
        }

        @Override
        protected Object doGetTransaction() {
            return this;
        }

        @Override
        protected boolean isExistingTransaction(Object transaction) {
            return TransactionSynchronizationManager.isActualTransactionActive();
        }

        @Override
        protected void doBegin(Object transaction, TransactionDefinition definition) {
            record("begin");
        }

        @Override
        protected void doCommit(DefaultTransactionStatus status) {
            record("commit");
            duringCommit.run();
        }

        @Override
        protected void doRollback(DefaultTransactionStatus status) {
            record("rollback");
        }

        @Override
        protected Object doSuspend(Object transaction) {
            return this;
        }

        @Override
        protected void doResume(Object transaction, Object suspended) {}
    }
}
