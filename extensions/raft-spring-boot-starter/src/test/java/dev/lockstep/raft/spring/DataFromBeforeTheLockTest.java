package dev.lockstep.raft.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.coordination.Coordination;
import dev.lockstep.raft.testkit.cluster.RaftCluster;
import jakarta.persistence.Cacheable;
import jakarta.persistence.Entity;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import jakarta.persistence.Id;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import javax.sql.DataSource;
import org.apache.ibatis.annotations.Select;
import org.hibernate.annotations.Cache;
import org.hibernate.annotations.CacheConcurrencyStrategy;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.mybatis.spring.SqlSessionFactoryBean;
import org.mybatis.spring.SqlSessionTemplate;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** A locked method reads everything under its lock, or does not run. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Execution(ExecutionMode.SAME_THREAD)
class DataFromBeforeTheLockTest {
    private final DataSource database =
            new DriverManagerDataSource("jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1");
    private final JdbcTemplate rival =
            new JdbcTemplate(
                    new DriverManagerDataSource(((DriverManagerDataSource) database).getUrl()));
    private final AnnotationConfigApplicationContext context =
            new AnnotationConfigApplicationContext();
    private final AtomicInteger initializedContexts = new AtomicInteger();
    private RaftCluster cluster;
    private EntityManagerFactory factory;
    private EntityManager entities;
    private TransactionTemplate transaction;
    private TransactionStatus current;
    private Shop shop;

    /** The persistence context that a caller can have. */
    enum Caller {
        OPEN_IN_VIEW,
        TRANSACTION
    }

    @Entity(name = "Item")
    @Cacheable
    @Cache(usage = CacheConcurrencyStrategy.READ_WRITE)
    static class Item {
        @Id String name;
        int quantity;

        /** A method, because a reference is a proxy with fields of its own. */
        public int sell() {
            return --quantity;
        }
    }

    @Entity(name = "Customer")
    static class Customer {
        @Id String name;
        int visits;
    }

    @Entity(name = "Member")
    static class Member extends Customer {}

    interface Stock {
        @Select("SELECT quantity FROM Item")
        int quantity();
    }

    @EnableTransactionManagement
    static class Shop {
        @WithLock(key = "#p0")
        @Transactional
        public <T> T locked(String key, Supplier<T> work) {
            return work.get();
        }

        @WithLock(keys = "#p0")
        @Transactional
        public <T> T lockedAll(List<String> keys, Supplier<T> work) {
            return work.get();
        }

        @WithLock(key = "'a'", mayBeStale = Customer.class)
        @Transactional
        public <T> T forCustomer(Supplier<T> work) {
            return work.get();
        }

        @WithLock(key = "'a'")
        @Transactional(propagation = Propagation.REQUIRES_NEW)
        public <T> T separately(Supplier<T> work) {
            return work.get();
        }

        @WithLock(key = "'a'")
        public <T> T withoutTransaction(Supplier<T> work) {
            return work.get();
        }
    }

    @BeforeAll
    void start() {
        var unit = new LocalContainerEntityManagerFactoryBean();
        unit.setDataSource(database);
        unit.setJpaVendorAdapter(new HibernateJpaVendorAdapter());
        unit.setManagedTypes(
                PersistenceManagedTypes.of(
                        Item.class.getName(), Customer.class.getName(), Member.class.getName()));
        unit.setJpaPropertyMap(
                Map.of(
                        "hibernate.hbm2ddl.auto", "create-only",
                        "hibernate.cache.region.factory_class", "jcache",
                        "hibernate.javax.cache.missing_cache_strategy", "create"));
        unit.setEntityManagerInitializer(created -> initializedContexts.incrementAndGet());
        cluster = RaftCluster.real(1);
        context.registerBean(Coordination.class, () -> Coordination.open(cluster.host("n1")));
        context.registerBean(LocalContainerEntityManagerFactoryBean.class, () -> unit);
        context.registerBean(
                JpaTransactionManager.class,
                () -> new JpaTransactionManager(context.getBean(EntityManagerFactory.class)));
        context.register(WithLockAutoConfiguration.class, Shop.class);
        context.refresh();
        factory = context.getBean(EntityManagerFactory.class);
        entities = SharedEntityManagerCreator.createSharedEntityManager(factory);
        shop = context.getBean(Shop.class);
        transaction = new TransactionTemplate(context.getBean(JpaTransactionManager.class));
    }

    @AfterAll
    void stop() {
        context.close();
        cluster.close();
        rival.execute("SHUTDOWN");
    }

    @BeforeEach
    void fillTables() {
        rival.execute(
                "DELETE FROM Item; DELETE FROM Customer;"
                        + " INSERT INTO Item (name, quantity) VALUES ('apple', 100);"
                        + " INSERT INTO Customer (DTYPE, name, visits) VALUES ('Member', 'c', 0)");
        factory.getCache().evictAll();
    }

    @ParameterizedTest
    @EnumSource
    void entitiesFromBeforeTheLockAreRefusedByTypeAlsoOnARetry(Caller caller) {
        request(
                caller,
                () -> {
                    Item loaded = item();
                    customer();
                    for (int attempt = 0; attempt < 2; attempt++) {
                        assertThatThrownBy(() -> shop.locked("a", this::sell))
                                .isInstanceOf(IllegalStateException.class)
                                .hasMessageContainingAll("$Item", "$Member", "Move their load");
                    }
                    assertThat(entities.contains(loaded)).isTrue();
                    assertThat(context.getBean(Coordination.class).lock("a").isLocked()).isFalse();
                    markForRollback(caller);
                });
        assertThat(quantity()).isEqualTo(100);
    }

    @ParameterizedTest
    @EnumSource
    void referenceProjectionAndClearedContextAreAccepted(Caller caller) {
        request(
                caller,
                () -> {
                    item();
                    entities.clear();
                    entities.getReference(Item.class, "apple");
                    entities.createQuery("select c.name from Customer c").getResultList();
                    sellElsewhere();
                    shop.locked("a", this::sell);
                });
        assertThat(quantity()).isEqualTo(98);
    }

    @ParameterizedTest
    @EnumSource
    void listedTypeAndItsSubclassesAreLeftAsTheyAre(Caller caller) {
        request(
                caller,
                () -> {
                    Customer customer = customer();
                    rival.update("UPDATE Customer SET visits = 1");
                    sellElsewhere();
                    shop.forCustomer(this::sell);
                    assertThat(customer()).isSameAs(customer);
                    assertThat(customer.visits).isZero();
                });
        assertThat(quantity()).isEqualTo(98);
    }

    @Test
    void listedTypeExcusesNoOtherTypeAndNoOtherMethod() {
        request(
                Caller.OPEN_IN_VIEW,
                () -> {
                    customer();
                    assertThatThrownBy(() -> shop.forCustomer(() -> shop.locked("a", this::sell)))
                            .hasMessageContaining("$Member");
                    customer();
                    item();
                    assertThatThrownBy(() -> shop.forCustomer(this::sell))
                            .hasMessageContaining("$Item")
                            .hasMessageNotContaining("$Member");
                });
    }

    @Test
    void entitiesThatWereLoadedUnderTheSameLocksAreAccepted() {
        shop.lockedAll(List.of("a", "b"), () -> sell() + shop.locked("b", this::sell));
        shop.locked(
                "a",
                () ->
                        shop.locked(
                                "b", () -> sell() + shop.lockedAll(List.of("a", "b"), this::sell)));
        request(
                Caller.TRANSACTION,
                () -> {
                    shop.locked("a", this::sell);
                    shop.locked("a", this::sell);
                });
        assertThat(quantity()).isEqualTo(94);
    }

    @Test
    void furtherLockAfterAReadIsRefused() {
        assertRefused(() -> shop.locked("a", () -> sell() + shop.locked("b", this::sell)));
        assertRefused(
                () ->
                        shop.locked(
                                "a", () -> sell() + shop.lockedAll(List.of("a", "b"), this::sell)));
        request(
                Caller.OPEN_IN_VIEW,
                () -> {
                    shop.locked("a", this::sell);
                    assertRefused(() -> shop.locked("a", this::sell));
                });
        assertThat(quantity()).isEqualTo(99);
    }

    @Test
    void lockThatWasTakenByHandAfterTheReadExcusesNothing() throws InterruptedException {
        try (var _ = context.getBean(Coordination.class).lockAll(List.of("a"))) {
            request(
                    Caller.OPEN_IN_VIEW,
                    () -> {
                        item();
                        assertRefused(() -> shop.locked("a", this::sell));
                    });
        }
    }

    @Test
    void newTransactionDoesNotShareTheCallersContext() {
        request(
                Caller.TRANSACTION,
                () -> {
                    item();
                    sellElsewhere();
                    shop.separately(this::sell);
                });
        assertThat(quantity()).isEqualTo(98);
    }

    @Test
    void onlyLockedMethodsReadPastTheSecondLevelCache() {
        int contextsBefore = initializedContexts.get();
        Supplier<Integer> read = () -> item().quantity;
        assertThat(read.get()).isEqualTo(100);
        sellElsewhere();
        assertThat(read.get()).as("from the cache").isEqualTo(100);

        assertThat(shop.locked("a", read)).isEqualTo(99);
        assertThat(shop.withoutTransaction(read)).isEqualTo(99);
        assertThat(shop.<Integer>withoutTransaction(() -> transaction.execute(_ -> read.get())))
                .isEqualTo(99);
        for (Caller caller : Caller.values()) {
            request(caller, () -> assertThat(shop.withoutTransaction(read)).isEqualTo(99));
        }
        assertThat(initializedContexts).as("its own initializer").hasValue(contextsBefore + 7);
    }

    @Test
    void myBatisDoesNotAnswerFromTheCallersCache() throws Exception {
        var sessions = new SqlSessionFactoryBean();
        sessions.setDataSource(database);
        sessions.getObject().getConfiguration().addMapper(Stock.class);
        Stock stock = new SqlSessionTemplate(sessions.getObject()).getMapper(Stock.class);
        request(
                Caller.TRANSACTION,
                () -> {
                    stock.quantity();
                    sellElsewhere();
                    assertThat(stock.quantity()).as("from the cache").isEqualTo(100);
                    assertThat(shop.locked("a", stock::quantity)).isEqualTo(99);
                });
    }

    private static void assertRefused(Runnable call) {
        assertThatThrownBy(call::run).hasMessageContaining("entities from before the lock");
    }

    /** A refusal inside a joined transaction marks that for rollback. */
    private void markForRollback(Caller caller) {
        if (caller == Caller.TRANSACTION) {
            current.setRollbackOnly();
        }
    }

    private void request(Caller caller, Runnable work) {
        if (caller == Caller.TRANSACTION) {
            transaction.executeWithoutResult(
                    status -> {
                        current = status;
                        work.run();
                    });
            return;
        }
        try (EntityManager view = factory.createEntityManager()) {
            TransactionSynchronizationManager.bindResource(factory, new EntityManagerHolder(view));
            work.run();
        } finally {
            TransactionSynchronizationManager.unbindResource(factory);
        }
    }

    private Item item() {
        return entities.find(Item.class, "apple");
    }

    private Customer customer() {
        return entities.find(Customer.class, "c");
    }

    private int sell() {
        return item().sell();
    }

    private void sellElsewhere() {
        rival.update("UPDATE Item SET quantity = quantity - 1");
    }

    private int quantity() {
        return rival.queryForObject("SELECT quantity FROM Item", Integer.class);
    }
}
