package dev.lockstep.checks.ports;

import static org.awaitility.Awaitility.await;

import dev.lockstep.raft.config.HostConfig;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.spi.RaftListener;
import dev.lockstep.raft.storage.FileStorage;
import dev.lockstep.raft.testkit.cluster.HeldPorts;
import dev.lockstep.raft.transport.netty.NettyTransport;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;

/** The caller is a node that no host lists. Once connected, it can make itself a member. */
final class PeerPort implements OpenPort {
    private final Map<Boolean, Boolean> admittedByCertificate = new HashMap<>();

    /** Each caller meets a new host, so that a late refusal is not taken for the next caller's. */
    PeerPort(SetUp setUp, Certificates certificates, Path directory) throws IOException {
        this(setUp, certificates, directory, "node");
    }

    PeerPort(SetUp setUp, Certificates certificates, Path directory, String naming)
            throws IOException {
        for (boolean certificate : new boolean[] {false, true}) {
            NettyTransport caller =
                    certificate && setUp.hasTls()
                            ? NettyTransport.tls(certificates.outsider())
                            : NettyTransport.plaintext();
            admittedByCertificate.put(
                    certificate,
                    admits(
                            setUp,
                            naming,
                            certificates,
                            caller,
                            Files.createTempDirectory(directory, "")));
        }
    }

    private static boolean admits(
            SetUp setUp,
            String naming,
            Certificates certificates,
            NettyTransport caller,
            Path directory)
            throws IOException {
        AtomicBoolean refused = new AtomicBoolean();
        RaftListener refusals =
                new RaftListener() {
                    @Override
                    public void peerRefused(NodeId peer, Fault fault) {
                        refused.set(true);
                    }
                };
        try (HeldPorts ports = new HeldPorts()) {
            String n1 = ports.next("n1");
            String outsider = ports.next("outsider");
            ports.letHostsListen();
            HostConfig config =
                    HostConfig.loader()
                            .map(PortAccessTest.host(n1, directory.resolve("n1")))
                            .map(certificates.settings("tls.", setUp.tls()))
                            .map(
                                    Map.of(
                                            "transport.bind-address",
                                            n1.replace("n1=127.0.0.1", setUp.host()),
                                            "transport.certificate-naming",
                                            naming,
                                            "transport.plaintext",
                                            setUp.optOut(),
                                            "transport.listed-peers-only",
                                            setUp.policy()))
                            .load();
            try (RaftHost host = config.hostBuilder().listener(refusals).start();
                    RaftHost other =
                            RaftHost.builder()
                                    .cluster("c")
                                    .node("outsider")
                                    .peers(n1, outsider)
                                    .storage(
                                            FileStorage.in(directory.resolve("outsider"))
                                                    .withSegmentBytes(1 << 20))
                                    .transport(caller)
                                    .listener(refusals)
                                    .start()) {
                NodeId name = other.identity().node();
                await().pollInterval(Duration.ofMillis(10))
                        .atMost(Duration.ofMinutes(1))
                        .until(
                                () ->
                                        refused.get()
                                                || host.status().connectedPeers().contains(name));
                return !refused.get();
            }
        }
    }

    @Override
    public boolean reads(Caller caller) {
        return admittedByCertificate.get(caller.hasCertificate());
    }

    @Override
    public boolean writes(Caller caller) {
        return reads(caller);
    }

    @Override
    public void close() {}
}
