package dev.lockstep.raft.spring;

import static dev.lockstep.raft.spring.Totals.KEYS;
import static dev.lockstep.raft.spring.Totals.addAndSum;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.client.ClientServer;
import dev.lockstep.raft.client.RaftClient;
import dev.lockstep.raft.shards.ShardClient;
import dev.lockstep.raft.shards.Shards;
import dev.lockstep.raft.testkit.cluster.HeldPorts;
import dev.lockstep.raft.transport.netty.TlsOptions;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;

/** Runs shards with mutual TLS on the peer ports and, with another CA, on the client ports. */
@Tag("slow")
class ShardsTlsTest {
    private TestKeys keys;
    @TempDir Path directory;
    private final HeldPorts ports = new HeldPorts();
    private Path peerCa;
    private Path clientCa;
    private Path application;
    private String peers;
    private String laterPeer;

    @BeforeEach
    void prepare() throws Exception {
        peerCa = issue("peer-ca", "peer-ca");
        clientCa = issue("client-ca", "client-ca");
        application = issue("application", "client-ca");
        peers = ports.next("n1") + "," + ports.next("n2");
        laterPeer = ports.next("n3");
        ports.letHostsListen();
    }

    @AfterEach
    void releasePorts() throws Exception {
        ports.close();
    }

    @Test
    void shardMovesToAJoiningMemberAndIsCalledThere() throws Exception {
        var first = withClientKeys(member("n1"));
        var second = withClientKeys(member("n2"));
        var third =
                withClientKeys(member("n3"))
                        .withPropertyValues(
                                "lockstep.join=true", "lockstep.peers=" + peers + "," + laterPeer);
        first.run(
                n1 ->
                        second.run(
                                n2 -> {
                                    n2.getBean(Shards.class).awaitReady().join();
                                    assertThat(addAndSum(n2.getBean(Shards.class))).isEqualTo(KEYS);
                                    third.run(n3 -> growAndCall(n1, n3));
                                }));
    }

    private void growAndCall(ApplicationContext n1, ApplicationContext n3) {
        Shards shards = n3.getBean(Shards.class);
        shards.awaitReady().join();
        shards.setHosts(List.of("n1", "n3")).join();
        assertThat(shards.awaitSettled().join().hosts())
                .hasSize(2)
                .allMatch(h -> h.replicas() == 1);
        assertThat(addAndSum(shards)).isEqualTo(2 * KEYS);

        RaftClient.Builder remote =
                RaftClient.builder().cluster("c").seeds(n1.getBean(ClientServer.class).address());
        try (RaftClient client = remote.tls(TlsOptions.of(application, peerCa)).build()) {
            assertThat(addAndSum(ShardClient.connect(client::group, "totals").join()))
                    .isEqualTo(3 * KEYS);
        }
        try (RaftClient anonymous = remote.tls(peerCa).timeout(Duration.ofSeconds(1)).build()) {
            assertThatThrownBy(() -> ShardClient.connect(anonymous::group, "totals").join())
                    .hasMessageContaining("NotDone");
        }
    }

    @Test
    void memberWithoutClientKeysIsRefused() throws Exception {
        member("n1")
                .run(n1 -> assertThat(n1).getFailure().hasMessageContaining("lockstep.client.tls"));
    }

    private ApplicationContextRunner member(String node) throws Exception {
        Path own = issue(node, "peer-ca");
        return Applications.in(directory.resolve(node))
                .withBean(
                        Shards.Builder.class,
                        () -> Totals.set("totals", 2).replicas(1).initialHosts(List.of("n1")))
                .withPropertyValues(
                        "lockstep.cluster=c",
                        "lockstep.node=" + node,
                        "lockstep.peers=" + peers,
                        "lockstep.election-timeout=500ms",
                        "lockstep.client-server.listen=127.0.0.1:0")
                .withPropertyValues(tls("lockstep", own, peerCa))
                .withPropertyValues(tls("lockstep.client-server", own, clientCa));
    }

    private ApplicationContextRunner withClientKeys(ApplicationContextRunner member) {
        return member.withPropertyValues(tls("lockstep.client", application, peerCa));
    }

    private static String[] tls(String prefix, Path own, Path trusted) {
        return new String[] {
            prefix + ".tls.certificate=" + own,
            prefix + ".tls.key=" + own,
            prefix + ".tls.trusted=" + trusted
        };
    }

    private Path issue(String name, String issuer) throws Exception {
        keys = keys == null ? new TestKeys(directory) : keys;
        return keys.issue(name, issuer);
    }
}
