package dev.lockstep.raft.testkit.cluster;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Injects a {@link RaftCluster} into tests as a parameter.
 *
 * <pre>{@code
 * @RaftClusterTest(nodes = 3)
 * void survivesLeaderFailure(RaftCluster cluster) {
 *     ReplicatedGroup<Counter> counter = cluster.open("counter", Counter::new);
 *     counter.onLeader().propose(Payload.of(1)).join();
 *     cluster.kill(counter.leader());
 *     assertEquals(2, counter.onLeader().propose(Payload.of(1)).join().asLong());
 * }
 * }</pre>
 *
 * <p>On a method this annotation implies {@code @Test}. On a class it applies to all tests,
 * including nested, repeated and parameterized ones. The nearest annotation takes precedence.
 *
 * <p>Each test gets its own cluster, shared with its constructor and its {@code @BeforeEach} and
 * {@code @AfterEach} methods. If a {@code @BeforeAll} method takes a cluster, all tests of the
 * class share that one. Afterwards the hosts are stopped and their files deleted.
 *
 * <p>If a test fails, a suppressed exception gives the seed or the directory in which the files
 * were kept. A test also fails if a replica halted, for example because its state machine threw an
 * exception or diverged from the others, or if a replica's latest snapshot failed. A group that
 * took no snapshot takes one after the test, unless its state machine is durable.
 */
@Documented
@Inherited
@Retention(RetentionPolicy.RUNTIME)
@Target({ElementType.TYPE, ElementType.METHOD})
@ExtendWith(RaftClusterExtension.class)
@Test
public @interface RaftClusterTest {
    /** Returns the number of nodes, from 1 to 9. */
    int nodes() default 3;

    /** Returns whether the cluster runs in virtual time; see {@link RaftCluster}. */
    boolean simulated() default false;

    /**
     * Returns the seed of a simulated cluster. The default, 0, derives a seed that differs for each
     * test and repetition but is the same in every run.
     */
    long seed() default 0;
}
