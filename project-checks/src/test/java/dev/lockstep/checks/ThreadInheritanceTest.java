package dev.lockstep.checks;

import static java.util.concurrent.TimeUnit.MINUTES;
import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.admin.AdminServer;
import dev.lockstep.raft.client.ClientServer;
import dev.lockstep.raft.client.RaftClient;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.RaftListener;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.storage.FileStorage;
import dev.lockstep.raft.testkit.cluster.HeldPorts;
import dev.lockstep.raft.transport.netty.NettyTransport;
import io.netty.util.concurrent.FastThreadLocalThread;
import java.io.DataInputStream;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URI;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks what the threads of a host, its servers and a client take from other threads. */
class ThreadInheritanceTest {
    private static final String LOOPS = "lockstep-(net-heir|admin-heir|client)(-\\d+-\\d+)?";
    private static final InheritableThreadLocal<String> TENANT = new InheritableThreadLocal<>();

    /** The tenant that each kind of application code first saw on a thread of the library. */
    private final Map<String, CompletableFuture<String>> seen = new ConcurrentHashMap<>();

    private final CompletableFuture<Void> mayApply = new CompletableFuture<>();

    @TempDir Path directory;

    @AfterEach
    void clearTenant() {
        TENANT.remove();
    }

    @Test
    void applicationCodeSeesNoThreadLocalsOfTheStarterOrACaller() throws Exception {
        Thread starter = Thread.currentThread();
        TENANT.set("application");
        mayApply.complete(null);
        try (HeldPorts ports = new HeldPorts();
                RaftHost host = start(ports);
                AdminServer admin =
                        AdminServer.builder()
                                .listen("127.0.0.1:0")
                                .metrics(() -> see("metrics", ""))
                                .start(host);
                ClientServer server =
                        ClientServer.builder()
                                .listen("127.0.0.1:0")
                                .authorizer((client, group, operation) -> see("authorizer", true))
                                .start(host);
                RaftClient client =
                        clientOf(server)
                                .tokenSupplier(
                                        () ->
                                                Thread.currentThread() == starter
                                                        ? "token"
                                                        : see("token", "token"))
                                .build()) {
            TENANT.set("caller");
            admin.addReadinessCheck(() -> see("readiness", List.of()));
            host.open("g", new Echo()).awaitReady().join();
            client.group("g").propose(Payload.EMPTY).join();
            get(admin, "/ready");
            get(admin, "/metrics");

            for (String code :
                    List.of("apply", "listener", "authorizer", "readiness", "metrics", "token")) {
                assertThat(seenBy(code).get(1, MINUTES)).as(code).isNull();
            }
        }
    }

    @Test
    void clientCallbacksSeeNoThreadLocalsOfTheBuilderOrTheFirstCaller() throws Exception {
        try (HeldPorts ports = new HeldPorts();
                RaftHost host = start(ports);
                ClientServer server = ClientServer.builder().listen("127.0.0.1:0").start(host)) {
            host.open("g", new Echo()).awaitReady().join();
            TENANT.set("application");
            try (RaftClient client = clientOf(server).build()) {
                TENANT.set("caller");
                var stage = client.group("g").propose(Payload.EMPTY).thenApply(r -> TENANT.get());
                mayApply.complete(null);
                assertThat(stage.get(1, MINUTES)).isNull();
            }
        }
    }

    @Test
    @SuppressWarnings("ThreadPriorityCheck") // The builder is a background thread.
    void clientTakesNeitherTheClassLoaderNorThePriorityOfItsBuilder() throws Exception {
        try (HeldPorts ports = new HeldPorts();
                RaftHost host = start(ports);
                ClientServer server = ClientServer.builder().listen("127.0.0.1:0").start(host)) {
            host.open("g", new Echo()).awaitReady().join();
            FutureTask<RaftClient> building = new FutureTask<>(clientOf(server)::build);
            Thread builder = new Thread(building);
            builder.setContextClassLoader(ClassLoader.getPlatformClassLoader());
            builder.setPriority(Thread.MIN_PRIORITY);
            builder.start();
            builder.join();
            try (RaftClient client = building.get()) {
                var stage =
                        client.group("g")
                                .propose(Payload.EMPTY)
                                .thenApply(result -> Thread.currentThread());
                mayApply.complete(null);
                Thread callbacks = stage.get(1, MINUTES);

                assertThat(callbacks.getName()).isEqualTo("lockstep-client-callbacks");

                assertThat(callbacks.getContextClassLoader())
                        .isSameAs(Thread.currentThread().getContextClassLoader());
                assertThat(callbacks.getPriority()).isEqualTo(Thread.NORM_PRIORITY);
            }
        }
    }

    @Test
    void threadsTakeTheClassLoaderOfTheStarter() throws Exception {
        mayApply.complete(null);
        try (var loader = new URLClassLoader(new URL[0], getClass().getClassLoader())) {
            FutureTask<Boolean> request = new FutureTask<>(() -> checkThreads(loader), true);
            Thread starter = new Thread(request);
            starter.setContextClassLoader(loader);
            starter.start();
            request.get(1, MINUTES);
        }
    }

    @SuppressWarnings("ReferenceEquality") // the very same object is meant
    private void checkThreads(ClassLoader loader) {
        Set<Thread> earlier = Thread.getAllStackTraces().keySet();
        try (HeldPorts ports = new HeldPorts();
                RaftHost host = start(ports);
                AdminServer admin = AdminServer.builder().listen("127.0.0.1:0").start(host);
                ClientServer server = ClientServer.builder().listen("127.0.0.1:0").start(host);
                RaftClient client = clientOf(server).tokenSupplier(() -> "token").build()) {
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
                .listener(
                        new RaftListener() {
                            @Override
                            public void leadershipTaken(GroupId group, long term) {
                                see("listener", term);
                            }
                        })
                .start();
    }

    private static RaftClient.Builder clientOf(ClientServer server) {
        return RaftClient.builder().cluster("c").seeds(server.address());
    }

    private static void get(AdminServer admin, String path) throws Exception {
        URL url = URI.create("http://127.0.0.1:" + admin.port() + path).toURL();
        HttpURLConnection connection = (HttpURLConnection) url.openConnection(Proxy.NO_PROXY);
        try {
            assertThat(connection.getResponseCode()).isIn(200, 503);
        } finally {
            connection.disconnect();
        }
    }

    private CompletableFuture<String> seenBy(String code) {
        return seen.computeIfAbsent(code, unused -> new CompletableFuture<>());
    }

    private <T> T see(String code, T result) {
        seenBy(code).complete(TENANT.get());
        return result;
    }

    private final class Echo implements StateMachine {
        @Override
        public Payload apply(Command command) {
            mayApply.join();
            return see("apply", command.payload());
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
