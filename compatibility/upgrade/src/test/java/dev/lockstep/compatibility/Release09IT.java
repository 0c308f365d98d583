package dev.lockstep.compatibility;

import static dev.lockstep.compatibility.TallyHost.FOUNDERS;
import static dev.lockstep.compatibility.TallyHost.NEWCOMERS;
import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.compatibility.PausingCounter.Behavior;
import dev.lockstep.raft.node.RaftHost;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Moves a cluster from plaintext to TLS in three rolling restarts. At first n1 and n3 run release
 * 0.9 and n2 runs this version. Each restart gives a host the other version, so both versions run
 * at every step.
 *
 * <p>The checks are:
 *
 * <ul>
 *   <li>Transfers: each version's leader grants and refuses the other version's {@code
 *       ensureLeader}.
 *   <li>Renewing sessions: each host is killed as the leader, while the other hosts and a remote
 *       client of each version have commands in flight. Every command is applied once, in order.
 *   <li>TLS migration: no write fails or is lost, and the remote clients follow without a restart.
 *   <li>Failed swaps: a swap fails under each version's leader, and its newcomers go down. The
 *       other version's leader keeps the old voters until they return, and then finishes the
 *       repeated swap.
 * </ul>
 */
class Release09IT {
    /** These two hosts run different versions before and after each rolling restart. */
    private static final List<String> PAIR = List.of("n1", "n2");

    private static final String WAITING = "voters [n1, n2, n3], joining [n4, n5]";
    private static final String PASSWORD = "secret";

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path directory;

    private final Map<String, String> security = new HashMap<>();
    private final Map<String, Program> clients = new TreeMap<>();
    private final Map<String, Long> acknowledged = new TreeMap<>();
    private Version released;
    private CoordinationCluster cluster;

    @AfterEach
    void stopCluster() throws Exception {
        if (cluster != null) {
            cluster.close();
        }
    }

    @Test
    void sessionsSwapsAndTransfersSurviveAMixedMigrationToTls() throws Exception {
        startInPlaintext();
        for (String leader : PAIR) {
            assertAnswersTransferRequests(leader, other(leader));
            leaveFailedSwap(leader);
        }
        cluster.kill("n4", "n5");

        createCertificate("peers");
        createCertificate("clients");
        startClient("released-client", released);
        startClient("current-client", Version.current());
        String tls = keyStore("tls", "peers") + keyStore("client-server.tls", "clients");
        String both = tls + "transport.plaintext=true\nclient-server.plaintext=true\n";
        roll(both + "tls-migration=dial-plaintext", 2);
        roll(both + "tls-migration=dial-tls", 2);
        roll(tls, 0);
        startWriting(FOUNDERS);
        stopWriting(FOUNDERS);
        for (String node : FOUNDERS) {
            await(node, "read " + Tally.GROUP, acknowledged.toString());
        }

        for (String leader : PAIR) {
            assertSwapIsRefused(leader);
        }
        for (String node : NEWCOMERS) {
            startOtherVersion(node, tls);
        }
        openNewcomers(Behavior.CORRECT);
        for (String leader : PAIR) {
            assertRepeatedSwapEnds(leader);
        }
    }

    private void startInPlaintext() throws Exception {
        released = Release.NINTH.version();
        cluster =
                new CoordinationCluster(
                        directory, "release09", TallyHost.class, "n1", "n2", "n3", "n4", "n5");
        cluster.configure(node -> "proposal-timeout=4s"); // how long a swap takes to fail
        cluster.configure(node -> "groups." + Tally.GROUP + ".proposal-timeout=50s");
        cluster.configure(node -> "transport.max-backoff=400ms"); // shortens each restart
        cluster.configure(node -> security.getOrDefault(node, ""));
        for (String node : List.of("n1", "n3", "n4")) {
            cluster.startWithoutWaiting(released, node);
        }
        for (String node : List.of("n2", "n5")) {
            cluster.startWithoutWaiting(Version.current(), node);
        }
        openFounders(FOUNDERS);
        openNewcomers(Behavior.PAUSES_IN_APPLY);
    }

    private void startOtherVersion(String node, String settings) throws Exception {
        security.put(node, settings);
        cluster.startWithoutWaiting(isReleased(node) ? Version.current() : released, node);
    }

    private void awaitStarted(String node) throws Exception {
        assertThat(cluster.host(node).awaitReply())
                .startsWith((isReleased(node) ? "0.9.0" : RaftHost.libraryVersion()) + " ");
    }

    private void openFounders(List<String> nodes) throws Exception {
        List<String> groups = List.of(Tally.GROUP, swapGroup("n1"), swapGroup("n2"));
        for (String node : nodes) {
            awaitStarted(node);
            for (String group : groups) {
                assertThat(ask(node, "open " + group)).isEqualTo(MembersHost.DONE);
            }
        }
        for (String node : nodes) {
            for (String group : groups) {
                await(node, "ready " + group, "true");
            }
        }
    }

    private void openNewcomers(Behavior behavior) throws Exception {
        for (String node : NEWCOMERS) {
            awaitStarted(node);
            for (String leader : PAIR) {
                assertThat(ask(node, "open-newcomer " + swapGroup(leader) + " " + behavior))
                        .isEqualTo(MembersHost.DONE);
            }
        }
    }

    private void assertAnswersTransferRequests(String leader, String follower) throws Exception {
        String request = "ensure-leader " + Tally.GROUP + " ";
        awaitUnder(
                leader,
                Tally.GROUP,
                follower,
                request + "n4",
                reply -> reply.matches("REFUSED: .*n4.*voter.*"));
        for (String target : FOUNDERS) {
            awaitUnder(
                    leader,
                    Tally.GROUP,
                    follower,
                    request + target,
                    reply -> reply.equals(target) && leads(target, Tally.GROUP));
        }
    }

    /** The newcomers pause in the group's first command, so they cannot get their votes. */
    private void leaveFailedSwap(String leader) throws Exception {
        await(leader, "propose " + swapGroup(leader), reply -> reply.matches("\\d+"));
        assertSwapIsRefused(leader);
    }

    private void assertSwapIsRefused(String leader) throws Exception {
        String group = swapGroup(leader);
        awaitUnder(
                leader,
                group,
                other(leader),
                "swap " + group + " " + leader,
                reply -> {
                    assertThat(reply).isNotEqualTo(MembersHost.DONE);
                    return reply.matches("REFUSED: .*repeat the call.*");
                });
        await(leader, "members " + group, WAITING);
    }

    /** The leader asks itself, because a removed follower may miss the reply. */
    private void assertRepeatedSwapEnds(String leader) throws Exception {
        String group = swapGroup(leader);
        String swapped = "voters [" + leader + ", n4, n5], joining []";
        awaitUnder(
                leader,
                group,
                leader,
                "swap " + group + " " + leader,
                reply -> ask(leader, "members " + group).equals(swapped));
        await(leader, "propose " + group, reply -> reply.matches("\\d+"));
        for (String node : NEWCOMERS) {
            await(node, "read " + group, reply -> isCountOf(leader, group, reply));
        }
    }

    private boolean isCountOf(String node, String group, String count) throws InterruptedException {
        return count.matches("\\d+") && count.equals(ask(node, "read " + group));
    }

    /** The commands that are in flight when a leader is killed must end under the next one. */
    private void roll(String settings, int plaintextPorts) throws Exception {
        for (String node : FOUNDERS) {
            List<String> others = FOUNDERS.stream().filter(each -> !each.equals(node)).toList();
            await(node, "ensure-leader " + Tally.GROUP + " " + node, node);
            startWriting(others);
            cluster.kill(node);
            startOtherVersion(node, settings);
            stopWriting(others);
            openFounders(List.of(node));
            await(node, "plaintext-ports", Integer.toString(plaintextPorts));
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
        command.addAll(List.of("-ext", "SAN=dns:n1,dns:n2,dns:n3,dns:n4,dns:n5"));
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

    /** Repeats a request, and restores the leader first, because an election can fail it. */
    private void awaitUnder(
            String leader, String group, String process, String request, Expectation expected)
            throws InterruptedException {
        var reply = new AtomicReference<String>();
        CoordinationCluster.poll(
                () -> describe(process, request, reply.get()) + ". The leader should be " + leader,
                () -> {
                    reply.set(ask(leader, "ensure-leader " + group + " " + leader));
                    if (!reply.get().equals(leader)) {
                        return false;
                    }
                    reply.set(ask(process, request));
                    return expected.accepts(reply.get());
                });
    }

    private void await(String process, String request, String expected)
            throws InterruptedException {
        await(process, request, expected::equals);
    }

    private void await(String process, String request, Expectation expected)
            throws InterruptedException {
        var reply = new AtomicReference<String>();
        CoordinationCluster.poll(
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

    private boolean leads(String node, String group) throws InterruptedException {
        return ask(node, "role " + group).equals("LEADER");
    }

    private boolean isReleased(String node) {
        return cluster.version(node).equals(released);
    }

    /** Returns the group whose swap keeps only the given founder. */
    private static String swapGroup(String leader) {
        return "swap-" + leader;
    }

    private static String other(String node) {
        return PAIR.get(1 - PAIR.indexOf(node));
    }
}
