package dev.lockstep.raft.testkit.contract;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.ClusterId;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.spi.Transport;
import dev.lockstep.raft.transport.netty.NettyTransport;
import dev.lockstep.raft.transport.netty.TlsOptions;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.io.TempDir;

class TlsContractTest extends PlaintextContractTest {
    private static TlsOptions tls;

    /** One certificate names all nodes, so that the handshake must tell them apart. */
    @BeforeAll
    static void createCertificate(@TempDir Path directory) throws Exception {
        Path keys = directory.resolve("keys.p12");
        Path output = directory.resolve("keytool.log");
        String keytool = Path.of(System.getProperty("java.home"), "bin", "keytool").toString();
        String options =
                "-genkeypair -keyalg EC -dname CN=contract -storepass secret -ext bc:c -ext san=dns:n1,dns:n2,dns:n3";
        List<String> command =
                new ArrayList<>(
                        List.of(
                                keytool,
                                "-J-XX:TieredStopAtLevel=1",
                                "-keystore",
                                keys.toString()));
        command.addAll(List.of(options.split(" ")));
        int status =
                new ProcessBuilder(command)
                        .redirectErrorStream(true)
                        .redirectOutput(output.toFile())
                        .start()
                        .waitFor();
        assertThat(status).as(Files.readString(output)).isZero();
        tls = TlsOptions.pkcs12(keys, "secret".toCharArray());
    }

    @Override
    protected Transport transport(ClusterId cluster, NodeId node) {
        // The contract fills the queues, and encryption is slow without the optimizing compiler.
        return NettyTransport.tls(
                tls,
                SMALL_FRAMES
                        .with()
                        .maxQueuedLogBytes(4 << 20)
                        .maxQueuedSnapshotBytes(4 << 20)
                        .build());
    }
}
