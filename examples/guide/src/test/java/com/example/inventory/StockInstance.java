package com.example.inventory;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.lockstep.raft.coordination.LockLostException;
import dev.lockstep.raft.spring.CurrentLock;
import dev.lockstep.raft.spring.LockNotAcquiredException;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicReference;
import javax.sql.DataSource;
import org.h2.jdbcx.JdbcConnectionPool;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.data.jpa.autoconfigure.DataJpaRepositoriesAutoConfiguration;
import org.springframework.boot.hibernate.autoconfigure.HibernateJpaAutoConfiguration;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.core.env.Environment;
import org.springframework.dao.ConcurrencyFailureException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.core.PreparedStatementCreator;
import org.springframework.jdbc.core.PreparedStatementSetter;
import org.springframework.jdbc.core.SqlProvider;

/**
 * A process whose threads call {@link StockService#sell} until its input ends, and report each
 * outcome. An input line with the start of a statement holds the next sale before that statement,
 * until the line {@code resume}.
 */
@EnableAutoConfiguration(
        exclude = {HibernateJpaAutoConfiguration.class, DataJpaRepositoriesAutoConfiguration.class})
@Import(StockService.class)
class StockInstance {
    static final int THREADS = 16;

    private static final AtomicReference<String> holdBefore = new AtomicReference<>("");
    private static final Semaphore resumed = new Semaphore(0);
    private static final ThreadLocal<String> prefix = ThreadLocal.withInitial(() -> "");
    private static volatile boolean stopped;

    @Bean(destroyMethod = "dispose")
    JdbcConnectionPool dataSource(Environment environment) {
        return JdbcConnectionPool.create(environment.getRequiredProperty("url"), "", "");
    }

    @Bean
    JdbcTemplate jdbcTemplate(DataSource database) {
        return new JdbcTemplate(database) {
            @Override
            protected int update(
                    PreparedStatementCreator statement, PreparedStatementSetter values) {
                beforeUpdate(((SqlProvider) statement).getSql());
                return super.update(statement, values);
            }
        };
    }

    private static void beforeUpdate(String sql) {
        long token = CurrentLock.token();
        report("token", token);
        String wanted = holdBefore.get();
        if (!wanted.isEmpty() && sql.startsWith(wanted) && holdBefore.compareAndSet(wanted, "")) {
            prefix.set("held-");
            report("holding", token);
            resumed.acquireUninterruptibly();
        }
    }

    public static void main(String[] args) throws IOException, InterruptedException {
        try (var context = SpringApplication.run(StockInstance.class, args)) {
            StockService stock = context.getBean(StockService.class);
            List<Thread> sellers = new ArrayList<>();
            for (int i = 0; i < THREADS; i++) {
                sellers.add(new Thread(() -> sellUntilStopped(stock)));
            }
            sellers.forEach(Thread::start);
            var input = new BufferedReader(new InputStreamReader(System.in, UTF_8));
            for (String line = input.readLine(); line != null; line = input.readLine()) {
                if (line.equals("resume")) {
                    resumed.release();
                } else {
                    holdBefore.set(line);
                }
            }
            stopped = true;
            resumed.release();
            for (Thread seller : sellers) {
                seller.join();
            }
        }
    }

    private static void sellUntilStopped(StockService stock) {
        while (!stopped) {
            prefix.remove();
            try {
                report("sold", stock.sell("apple"));
            } catch (LockNotAcquiredException e) {
                report("refused", 1);
            } catch (LockLostException e) {
                report(prefix.get() + "lost", 1);
            } catch (ConcurrencyFailureException e) {
                report(prefix.get() + "fenced", 1);
            }
        }
    }

    private static void report(String kind, long value) {
        System.out.println("reported " + kind + " " + value + ";");
    }
}
