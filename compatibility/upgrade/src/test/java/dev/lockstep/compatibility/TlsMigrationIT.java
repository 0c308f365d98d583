package dev.lockstep.compatibility;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Performs the last rolling restart of a migration to TLS, which closes the ports to plaintext. At
 * first n1 and n3 run the release and n2 runs this version. Each restart gives a host the other
 * version, so the versions always use TLS with each other. The starter's {@code TlsMigrationTest}
 * performs all three restarts on one version.
 *
 * <p>Each host is killed as the leader, while the other hosts and a remote client of each version
 * have commands in flight in renewing sessions. Every command must be applied once and in order,
 * and the remote clients must follow without a restart.
 */
@Tag("long")
class TlsMigrationIT {
    private static final List<String> NODES = List.of("n1", "n2", "n3");
    private static final String PASSWORD = "secret";

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path directory;

    private final Map<String, String> security = new HashMap<>();
    private final Map<String, Program> clients = new TreeMap<>();
    private final Map<String, Long> acknowledged = new TreeMap<>();
    private Version released;
    private MixedCluster cluster;

    @AfterEach
    void stopCluster() throws Exception {
        if (cluster != null) {
            cluster.close();
        }
    }

    @Test
    void sessionsSurviveAMixedMigrationToTls() throws Exception {
        createCertificate("peers");
        createCertificate("clients");
        String tls = keyStore("tls", "peers") + keyStore("client-server.tls", "clients");
        start(
                tls
                        + "transport.plaintext=true\nclient-server.plaintext=true\ntls-migration=dial-tls");
        startClient("released-client", released);
        startClient("current-client", Version.current());
        roll(tls);
        startWriting(NODES);
        stopWriting(NODES);
        for (String node : NODES) {
            await(node, "read", acknowledged.toString());
        }
    }

    private void start(String settings) throws Exception {
        released = Release.version();
        cluster = new MixedCluster(directory, "tls", TallyHost.class, "n1", "n2", "n3");
        cluster.configure(node -> "proposal-timeout=50s");
        cluster.configure(node -> "transport.max-backoff=400ms"); // shortens each restart
        cluster.configure(node -> security.getOrDefault(node, settings));
        for (String node : NODES) {
            cluster.startWithoutWaiting(node.equals("n2") ? Version.current() : released, node);
        }
        for (String node : NODES) {
            cluster.awaitReady(node);
            await(node, "plaintext-ports", "2");
        }
    }

    /** The commands that are in flight when a leader is killed must end under the next one. */
    private void roll(String settings) throws Exception {
        for (String node : NODES) {
            List<String> others = NODES.stream().filter(each -> !each.equals(node)).toList();
            await(node, "ensure-leader " + node, node);
            startWriting(others);
            cluster.kill(node);
            security.put(node, settings);
            boolean wasReleased = cluster.version(node).equals(released);
            cluster.startWithoutWaiting(wasReleased ? Version.current() : released, node);
            stopWriting(others);
            cluster.awaitReady(node);
            await(node, "plaintext-ports", "0");
        }
    }

    /** Returns once the given hosts and both clients have had a further command acknowledged. */
    private void startWriting(List<String> hosts) throws Exception {
        for (String writer : withClients(hosts)) {
            ask(writer, "start-writing " + writer + " " + acknowledged.getOrDefault(writer, 0L));
        }
        for (String writer : withClients(hosts)) {
            long earlier = acknowledged.getOrDefault(writer, 0L);
            await(writer, "acknowledged", reply -> Long.parseLong(reply) > earlier);
        }
    }

    private void stopWriting(List<String> hosts) throws Exception {
        for (String writer : withClients(hosts)) {
            acknowledged.put(writer, Long.valueOf(ask(writer, "stop-writing")));
        }
    }

    private List<String> withClients(List<String> hosts) {
        List<String> writers = new ArrayList<>(hosts);
        writers.addAll(clients.keySet());
        return writers;
    }

    private void startClient(String name, Version version) throws Exception {
        List<String> settings =
                List.of(
                        keyStore("client.tls", "clients"),
                        "client.plaintext=true",
                        "tls-migration=dial-plaintext",
                        "client.timeout=50s");
        clients.put(name, cluster.configuredClient(version, TallyWriter.class, name, settings));
    }

    /** Creates a self-signed certificate that names every node, for both ends of a connection. */
    private void createCertificate(String name) throws Exception {
        List<String> command = new ArrayList<>();
        command.add(Path.of(Version.JAVA).resolveSibling("keytool").toString());
        command.addAll(List.of("-genkeypair", "-keyalg", "EC", "-groupname", "secp256r1"));
        command.addAll(List.of("-dname", "CN=" + name));
        command.addAll(List.of("-ext", "SAN=dns:n1,dns:n2,dns:n3"));
        command.addAll(List.of("-keystore", keyStoreFile(name), "-storepass", PASSWORD));
        Program.run(command);
    }

    private String keyStoreFile(String name) {
        return directory.resolve(name + ".p12").toString();
    }

    private String keyStore(String prefix, String name) {
        return "%1$s.key-store=%2$s%n%1$s.key-store-password=%3$s%n"
                .formatted(prefix, keyStoreFile(name), PASSWORD);
    }

    private interface Expectation {
        boolean accepts(String reply) throws InterruptedException;
    }

    private void await(String process, String request, String expected)
            throws InterruptedException {
        await(process, request, expected::equals);
    }

    private void await(String process, String request, Expectation expected)
            throws InterruptedException {
        var reply = new AtomicReference<String>();
        MixedCluster.poll(
                () -> describe(process, request, reply.get()),
                () -> {
                    reply.set(ask(process, request));
                    return expected.accepts(reply.get());
                });
    }

    private String describe(String process, String request, String reply) {
        return "'%s' on %s last had the unexpected reply '%s'. The logs are in %s"
                .formatted(request, process, reply, directory);
    }

    private String ask(String process, String request) throws InterruptedException {
        return clients.getOrDefault(process, cluster.host(process)).ask(request);
    }
}
