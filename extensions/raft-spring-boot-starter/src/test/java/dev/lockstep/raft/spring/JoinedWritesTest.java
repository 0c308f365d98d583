package dev.lockstep.raft.spring;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.coordination.Coordination;
import dev.lockstep.raft.testkit.cluster.RaftCluster;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.function.Consumer;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** A lock is held until the writes of its method are visible, whichever transaction they join. */
class JoinedWritesTest {
    private final String url = "jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1";
    private final DataSource shop = new DriverManagerDataSource(url);
    private final DataSourceTransactionManager manager = new DataSourceTransactionManager(shop);
    private final JdbcTemplate others = new JdbcTemplate(new DriverManagerDataSource(url));
    private final RaftCluster cluster = RaftCluster.real(1);
    private final Coordination coordination = Coordination.open(cluster.host("n1"));

    @AfterEach
    void close() {
        others.execute("SHUTDOWN");
        coordination.close();
        cluster.close();
    }

    @EnableTransactionManagement
    static class Totals {
        @WithLock(key = "'total'")
        public void plain(Runnable work) {
            work.run();
        }

        @WithLock(key = "'total'")
        @Transactional("shop")
        public void joining(Runnable work) {
            work.run();
        }

        @WithLock(key = "'total'")
        @Transactional("archive")
        public void archiving(Runnable work) {
            work.run();
        }

        @WithLock(key = "'total'")
        @Transactional(transactionManager = "shop", propagation = Propagation.NOT_SUPPORTED)
        public void outside(Runnable work) {
            work.run();
        }
    }

    @Test
    void callersTransactionKeepsTheLockUnderASecondManager() {
        inTransaction(
                totals -> {
                    totals.archiving(this::write);
                    assertThat(isLocked()).isTrue();
                });
        assertThat(isLocked()).isFalse();
    }

    @Test
    void suspendedTransactionDoesNotKeepTheLock() {
        inTransaction(
                totals -> {
                    totals.outside(this::write);
                    assertThat(isLocked()).isFalse();
                });
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void writeOfAListenerIsVisibleWhenItUnlocks(boolean isTransactional) {
        List<Integer> visible = new ArrayList<>();
        inTransaction(
                totals -> {
                    Runnable listener =
                            () -> {
                                if (isTransactional) {
                                    totals.joining(this::write);
                                } else {
                                    totals.plain(this::write);
                                }
                                visible.add(
                                        isLocked()
                                                ? -1
                                                : others.queryForObject(
                                                        "SELECT COUNT(*) FROM sales",
                                                        Integer.class));
                            };
                    TransactionSynchronizationManager.registerSynchronization(
                            new TransactionSynchronization() {
                                @Override
                                public void afterCommit() {
                                    listener.run();
                                }

                                @Override
                                public void afterCompletion(int status) {
                                    listener.run();
                                    listener.run();
                                }
                            });
                });
        assertThat(visible).containsExactly(1, 2, 3);
    }

    private void write() {
        new JdbcTemplate(shop).update("INSERT INTO sales VALUES (1)");
    }

    private boolean isLocked() {
        return coordination.lock("total").isHeldByCurrentThread();
    }

    private void inTransaction(Consumer<Totals> work) {
        others.execute("CREATE TABLE sales (id INT)");
        new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(WithLockAutoConfiguration.class))
                .withInitializer(
                        context ->
                                context.getBeanFactory()
                                        .registerSingleton("coordination", coordination))
                .withBean("shop", DataSourceTransactionManager.class, () -> manager)
                .withBean(
                        "archive",
                        DataSourceTransactionManager.class,
                        () ->
                                new DataSourceTransactionManager(
                                        new DriverManagerDataSource("jdbc:h2:mem:")))
                .withUserConfiguration(Totals.class)
                .run(
                        context ->
                                new TransactionTemplate(manager)
                                        .executeWithoutResult(
                                                status ->
                                                        work.accept(
                                                                context.getBean(Totals.class))));
    }
}
