package dev.lockstep.checks;

import static java.util.concurrent.TimeUnit.MINUTES;
import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.admin.AdminServer;
import dev.lockstep.raft.client.ClientServer;
import dev.lockstep.raft.client.RaftClient;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.storage.FileStorage;
import dev.lockstep.raft.testkit.cluster.HeldPorts;
import dev.lockstep.raft.transport.netty.NettyTransport;
import io.netty.util.concurrent.FastThreadLocalThread;
import java.io.DataInputStream;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks what the threads of a host, its servers and a client take from the thread of a caller. */
class ThreadInheritanceTest {
    private static final String LOOPS = "lockstep-(net-heir|admin-heir|client)(-\\d+-\\d+)?";

    /** The JDK and Netty each start one such thread for the whole JVM. */
    private static final String FOREIGN_TIMERS = ".*(\\$Delayer|ForkJoinPool|GlobalEventExecutor)";

    private final Set<String> inheritingSites = ConcurrentHashMap.newKeySet();

    @SuppressWarnings("ThreadLocalUsage") // reports to this instance
    private final InheritableThreadLocal<String> tenant =
            new InheritableThreadLocal<>() {
                @Override
                protected String childValue(String parent) {
                    recordSite();
                    return parent;
                }
            };

    @TempDir Path directory;

    @Test
    void threadsTakeTheCallersClassLoaderButNotItsThreadLocals() throws Exception {
        try (var loader = new URLClassLoader(new URL[0], getClass().getClassLoader())) {
            FutureTask<Boolean> request = new FutureTask<>(() -> runAsTenant(loader), true);
            Thread caller = new Thread(request);
            caller.setContextClassLoader(loader);
            caller.start();
            request.get(1, MINUTES);
        }

        assertThat(inheritingSites).isEmpty();
    }

    private void runAsTenant(ClassLoader loader) {
        Set<Thread> earlier = Thread.getAllStackTraces().keySet();
        tenant.set("A");
        try (HeldPorts ports = new HeldPorts();
                RaftHost host = start(ports);
                AdminServer admin = AdminServer.builder().listen("127.0.0.1:0").start(host);
                ClientServer server = ClientServer.builder().listen("127.0.0.1:0").start(host);
                RaftClient client =
                        RaftClient.builder()
                                .cluster("c")
                                .seeds(server.address())
                                .tokenSupplier(() -> "token")
                                .build()) {
            host.open("g", new Echo()).awaitReady().join();
            client.group("g").propose(Payload.EMPTY).join();
            assertThat(admin.port()).isPositive();

            List<Thread> ours =
                    Thread.getAllStackTraces().keySet().stream()
                            .filter(each -> !earlier.contains(each))
                            .filter(each -> each.getName().matches("lockstep-.*(heir|client).*"))
                            .toList();
            assertThat(ours)
                    .filteredOn(each -> each.getContextClassLoader() != loader)
                    .noneMatch(Thread::isAlive);
            assertThat(ours)
                    .filteredOn(each -> each.getName().matches(LOOPS))
                    .hasSize(3)
                    .hasOnlyElementsOfType(FastThreadLocalThread.class);
        } catch (Exception e) {
            throw new AssertionError(e);
        }
    }

    private RaftHost start(HeldPorts ports) throws Exception {
        String peer = ports.next("heir");
        ports.letHostsListen();
        return RaftHost.builder()
                .cluster("c")
                .node("heir")
                .peers(peer)
                .storage(FileStorage.in(directory).withSegmentBytes(4 << 20))
                .transport(NettyTransport.plaintext())
                .start();
    }

    private void recordSite() {
        List<StackTraceElement> frames = List.of(new Throwable().getStackTrace());
        if (frames.stream().noneMatch(frame -> frame.getClassName().matches(FOREIGN_TIMERS))) {
            inheritingSites.add(
                    frames.stream()
                            .filter(frame -> frame.getClassName().startsWith("dev.lockstep.raft"))
                            .findFirst()
                            .map(Object::toString)
                            .orElse(frames.toString()));
        }
    }

    private static final class Echo implements StateMachine {
        @Override
        public Payload apply(Command command) {
            return command.payload();
        }

        @Override
        public Payload query(Payload query) {
            return query;
        }

        @Override
        public SnapshotSource snapshot() {
            return out -> {};
        }

        @Override
        public void restore(DataInputStream in) {}
    }
}
