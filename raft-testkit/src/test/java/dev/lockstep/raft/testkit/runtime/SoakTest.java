package dev.lockstep.raft.testkit.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.runtime.LoggedLines;
import dev.lockstep.raft.spi.ReadLevel;
import dev.lockstep.raft.testkit.cluster.ClusterInternals;
import dev.lockstep.raft.testkit.cluster.RaftCluster;
import dev.lockstep.raft.testkit.cluster.RaftClusterTest;
import dev.lockstep.raft.testkit.cluster.ReplicatedGroup;
import dev.lockstep.raft.testkit.machines.Sum;
import io.netty.util.ResourceLeakDetector;
import io.netty.util.internal.PlatformDependent;
import java.lang.management.BufferPoolMXBean;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.parallel.Isolated;

/**
 * Runs load while hosts are killed, restarted and isolated, with Netty's leak detection on every
 * buffer. The live heap must not grow. {@code -Dlockstep.soak=600} lets it run for ten minutes.
 */
@Tag("slow")
@Isolated
class SoakTest {
    private static final int SECONDS =
            Integer.getInteger("lockstep.soak", Boolean.getBoolean("lockstep.long") ? 30 : 10);
    private static final int LOOKS = 10;
    private static final int IN_FLIGHT = 64;
    private static final long MIB = 1 << 20;
    private static final long DOWN_NANOS = 1_000_000;

    /** Caches that fill, compiled code, threads' own buffers: none of it is a leak. */
    private static final long SLACK_BYTES = 24 * MIB;

    private static final RaftOptions SMALL =
            RaftOptions.defaults()
                    .with()
                    .electionTimeout(Duration.ofMillis(600))
                    .proposalTimeout(Duration.ofSeconds(2))
                    .snapshotBytes((int) MIB)
                    .keptLogBytes(64 << 10)
                    .cacheBytes(256 << 10)
                    .build();

    @AutoClose
    private final LoggedLines leaks =
            new LoggedLines(ResourceLeakDetector.class.getName(), Level.WARN);

    private final ResourceLeakDetector.Level usual = ResourceLeakDetector.getLevel();
    private final AtomicBoolean over = new AtomicBoolean();
    private final LongAdder done = new LongAdder();
    private final LongAdder failed = new LongAdder();

    private record Memory(long heapBytes, long directBytes) {
        static Memory now() {
            System.gc();
            long direct = 0;
            for (BufferPoolMXBean pool :
                    ManagementFactory.getPlatformMXBeans(BufferPoolMXBean.class)) {
                direct += pool.getMemoryUsed();
            }
            return new Memory(
                    ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed(),
                    direct + PlatformDependent.usedDirectMemory());
        }
    }

    @BeforeEach
    void follow() {
        ResourceLeakDetector.setLevel(ResourceLeakDetector.Level.PARANOID);
    }

    @AfterEach
    void followNoMore() {
        ResourceLeakDetector.setLevel(usual);
    }

    @RaftClusterTest(nodes = 3)
    void memoryStaysFlatThroughElectionsAndReconnects(RaftCluster cluster) {
        // The hosts share a JVM, so two are given the default thread counts for 16 CPUs.
        ClusterInternals.configureHosts(
                cluster,
                (node, host) -> {
                    if (!node.value().equals("n2")) {
                        host.coreThreads(8).applyThreads(16);
                    }
                });
        // The first group takes the transport's loop, so the loaded group's messages cross threads.
        cluster.options(SMALL).open("idle", Sum::new).leader();
        ReplicatedGroup<Sum> sum = cluster.open("sum", Sum::new);
        sum.leader();
        List<Thread> clients = new ArrayList<>();
        for (String node : cluster.nodes()) {
            Thread client = new Thread(() -> ask(sum, node), "client-" + node);
            clients.add(client);
            client.start();
        }
        cluster.disturb();
        List<Memory> looks = new ArrayList<>();
        for (int i = 1; i <= LOOKS; i++) {
            cluster.pass(Duration.ofMillis(1_000L * SECONDS / LOOKS));
            Memory now = Memory.now();
            looks.add(now);
            System.out.printf(
                    Locale.ROOT,
                    "%4d s: %,d done, %,d failed, heap %,d KiB, direct %,d KiB%n",
                    i * SECONDS / LOOKS,
                    done.sum(),
                    failed.sum(),
                    now.heapBytes() >> 10,
                    now.directBytes() >> 10);
        }
        over.set(true);
        clients.forEach(SoakTest::join);
        cluster.heal();
        sum.assertSameState(Sum::sum);

        assertThat(leaks.messages()).isEmpty();
        Memory first = least(looks.subList(0, LOOKS / 2));
        Memory last = least(looks.subList(LOOKS / 2, LOOKS));
        assertThat(last.heapBytes()).isLessThan(first.heapBytes() + SLACK_BYTES);
        assertThat(last.directBytes()).isLessThan(first.directBytes() + SLACK_BYTES);
    }

    private static Memory least(List<Memory> looks) {
        return new Memory(
                looks.stream().mapToLong(Memory::heapBytes).min().orElseThrow(),
                looks.stream().mapToLong(Memory::directBytes).min().orElseThrow());
    }

    private void ask(ReplicatedGroup<Sum> sum, String node) {
        Semaphore free = new Semaphore(IN_FLIGHT);
        for (long i = 0; !over.get(); i++) {
            free.acquireUninterruptibly();
            RaftGroup group;
            try {
                group = sum.on(node);
            } catch (IllegalStateException down) {
                free.release();
                LockSupport.parkNanos(DOWN_NANOS);
                continue;
            }
            var unused =
                    (i % 4 == 0
                                    ? group.read(Payload.EMPTY, ReadLevel.LINEARIZABLE)
                                    : group.propose(Payload.of(1)))
                            .whenComplete(
                                    (answer, why) -> {
                                        (why == null ? done : failed).increment();
                                        free.release();
                                    });
        }
        free.acquireUninterruptibly(IN_FLIGHT);
    }

    private static void join(Thread client) {
        try {
            client.join();
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }
}
