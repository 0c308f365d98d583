package com.example.inventory;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.client.ClientServer;
import dev.lockstep.raft.client.RaftClient;
import dev.lockstep.raft.coordination.Coordination;
import dev.lockstep.raft.coordination.inspect.LockKind;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.node.GroupClient;
import dev.lockstep.raft.testkit.cluster.HeldPorts;
import dev.lockstep.raft.testkit.cluster.RaftCluster;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicBoolean;
import org.awaitility.Awaitility;

/** One real host with the coordination group, whose remote clients outlive its restarts. */
final class CoordinationHost implements AutoCloseable {
    /** Long enough that a busy machine costs no call its result, and no client its lease. */
    static final Duration TIMEOUT = Duration.ofMinutes(2);

    private final RaftCluster cluster =
            RaftCluster.real(1)
                    .options(RaftOptions.defaults().with().proposalTimeout(TIMEOUT).build());
    private final HeldPorts ports = new HeldPorts();
    private final Deque<Runnable> closers = new ArrayDeque<>();
    private final String address;
    private Coordination member;
    private ClientServer server;

    CoordinationHost() {
        try {
            address = ports.next("n1").substring("n1=".length());
            ports.letHostsListen();
            member = open();
            server = listen();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    static void eventually(String what, Callable<Boolean> condition) {
        Awaitility.await(what).pollInterval(Duration.ofMillis(10)).atMost(TIMEOUT).until(condition);
    }

    String clusterName() {
        return cluster.host("n1").identity().cluster().value();
    }

    String address() {
        return address;
    }

    Coordination member() {
        return member;
    }

    Coordination client() {
        RaftClient client =
                RaftClient.builder().cluster(clusterName()).seeds(address).timeout(TIMEOUT).build();
        closers.push(client::close);
        return connect(client.group(Coordination.DEFAULT_GROUP));
    }

    /** Returns a client that pauses before its first write, while the action runs. */
    Coordination clientPausedBeforeWrite(Runnable action) {
        GroupClient group = member.group();
        AtomicBoolean paused = new AtomicBoolean();
        return connect(
                (GroupClient)
                        Proxy.newProxyInstance(
                                GroupClient.class.getClassLoader(),
                                new Class<?>[] {GroupClient.class},
                                (proxy, method, arguments) -> {
                                    if (method.getName().equals("openSession")
                                            && !paused.getAndSet(true)) {
                                        action.run();
                                    }
                                    return method.invoke(group, arguments);
                                }));
    }

    /** Takes a lock or leadership from its holder, as a long pause would. */
    void revoke(LockKind kind, String name, long token) {
        assertThat(member.inspector().revokeLock(kind, name, token).join()).isTrue();
    }

    void disconnectClients() {
        server.close();
    }

    /** Kills and restarts the host, which then has no events from before its last snapshot. */
    void restart() throws IOException {
        server.close();
        cluster.kill("n1");
        member.close();
        cluster.start("n1");
        member = open();
        server = listen();
    }

    void snapshot() {
        cluster.client(Coordination.DEFAULT_GROUP).snapshot().join();
    }

    private Coordination connect(GroupClient group) {
        Coordination client = Coordination.builder().leaseTtl(TIMEOUT).connect(group);
        closers.push(client::close);
        return client;
    }

    private Coordination open() {
        Coordination opened = Coordination.builder().leaseTtl(TIMEOUT).open(cluster.host("n1"));
        cluster.client(Coordination.DEFAULT_GROUP).awaitReady().join();
        return opened;
    }

    private ClientServer listen() throws IOException {
        return ClientServer.builder().listen(address).start(cluster.host("n1"));
    }

    @Override
    public void close() throws IOException {
        closers.forEach(Runnable::run);
        server.close();
        member.close();
        cluster.close();
        ports.close();
    }
}
