package dev.lockstep.raft.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.lockstep.raft.model.ClusterId;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.spi.HostIdentity;
import dev.lockstep.raft.spi.RaftListener;
import dev.lockstep.raft.storage.FileStorage;
import dev.lockstep.raft.storage.StorageInspection;
import dev.lockstep.raft.storage.disk.Disk;
import dev.lockstep.raft.testkit.cluster.HeldPorts;
import dev.lockstep.raft.testkit.machines.Sum;
import dev.lockstep.raft.transport.netty.NettyTransport;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Replaces a data directory with an older copy when only a peer's disk records the later boot. Uses
 * real files and sockets.
 *
 * <p>Known Raft bugs that these tests guard against:
 *
 * <ul>
 *   <li>A node restarts unnoticed on an older copy of its directory (also {@code PeersTest}).
 * </ul>
 */
@Timeout(180)
@Tag("slow")
class RevertedDirectoryTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final RaftOptions OPTIONS =
            RaftOptions.defaults()
                    .with()
                    .electionTimeout(Duration.ofMillis(600))
                    .proposalTimeout(Duration.ofSeconds(30))
                    .build();

    @TempDir private Path root;
    private final HeldPorts ports = new HeldPorts();
    private final List<String> peers = new ArrayList<>();
    private String elsewhere = "";
    private String third = "";
    private final List<Running> running = new ArrayList<>();

    /** A host with its group and the refusals that it has seen. */
    private record Running(
            RaftHost host, RaftGroup group, NettyTransport transport, List<Fault> refusals) {
        void awaitRefusal(Fault.Code code, String... texts) {
            await().atMost(TIMEOUT)
                    .untilAsserted(
                            () ->
                                    assertThat(refusals)
                                            .anySatisfy(
                                                    fault -> {
                                                        assertThat(fault.code()).isEqualTo(code);
                                                        assertThat(fault.message()).contains(texts);
                                                    }));
        }

        void assertNothingTaken() {
            // The host keeps reconnecting.
            await().atMost(TIMEOUT).until(() -> transport.counters().connectionsRefused() >= 6);
            assertThat(transport.counters().framesReceived()).isZero();
            assertThat(group.status().leader()).isNull();
        }
    }

    @BeforeEach
    void choosePorts() throws IOException {
        for (String node : List.of("a", "b", "b")) {
            peers.add(ports.next(node));
        }
        elsewhere = peers.remove(2);
        third = ports.next("c");
        ports.letHostsListen();
    }

    @AfterEach
    void stopAll() throws IOException {
        for (Running each : List.copyOf(running)) {
            stop(each);
        }
        ports.close();
    }

    private Running start(String node) throws IOException {
        return start(node, root.resolve(node), peers);
    }

    private Running start(String node, Path directory, List<String> where) throws IOException {
        List<Fault> refusals = new CopyOnWriteArrayList<>();
        NettyTransport transport = NettyTransport.plaintext();
        RaftHost host =
                RaftHost.builder()
                        .cluster("test")
                        .node(node)
                        .peers(where.toArray(String[]::new))
                        .storage(FileStorage.in(directory))
                        .transport(transport)
                        .options(OPTIONS)
                        .listener(
                                new RaftListener() {
                                    @Override
                                    public void peerRefused(@Nullable NodeId peer, Fault fault) {
                                        refusals.add(fault);
                                    }
                                })
                        .start();
        Running started = new Running(host, host.open("sum", new Sum()), transport, refusals);
        running.add(started);
        return started;
    }

    private void stop(Running host) throws IOException {
        running.remove(host);
        host.host().close();
    }

    private static long add(Running host) throws Exception {
        return host.group().propose(Payload.of(1)).get(60, TimeUnit.SECONDS).asLong();
    }

    private static void copy(Path from, Path to) throws IOException {
        Files.createDirectory(to);
        try (Stream<Path> files = Files.list(from)) {
            for (Path file : files.toList()) {
                Files.copy(file, to.resolve(file.getFileName()));
            }
        }
    }

    /** Leaves b's directory at that boot, seen by a, with copies of the boots before. */
    private void runUntilBoot(int boot) throws Exception {
        Running a = start("a");
        for (int i = 1; i <= boot; i++) {
            Running b = start("b");
            assertThat(b.host().identity().boot()).isEqualTo(i);
            assertThat(add(b)).isEqualTo(i);
            stop(b);
            copy(root.resolve("b"), root.resolve("copy" + i));
        }
        stop(a); // from here on only its disk knows
    }

    private void swap(String away, String with) throws IOException {
        Files.move(root.resolve("b"), root.resolve(away));
        Files.move(root.resolve(with), root.resolve("b"));
    }

    @Test
    void olderCopyIsRejectedAndOriginalAcceptedAgain() throws Exception {
        runUntilBoot(3);
        swap("right", "copy1"); // which comes in boot 2
        Running a = start("a");
        Running b = start("b");
        for (Running each : List.of(a, b)) {
            each.awaitRefusal(
                    Fault.Code.LOG_REVERTED,
                    "node b connected with boot 2",
                    "boot 3 was seen",
                    "Stop the node");
            each.assertNothingTaken();
        }
        stop(b);
        stop(start("b")); // which comes in boot 3
        Running later = start("b");
        later.awaitRefusal(
                Fault.Code.LOG_REVERTED,
                "node b connected with boot 4",
                "boot 3 was seen with a different history");
        later.assertNothingTaken();
        stop(later);
        swap("copy1", "right");
        assertThat(add(start("b"))).isEqualTo(4);
        assertThat(add(a)).isEqualTo(5);
    }

    @Test
    void copyOfTheSameBootIsRefusedAsASecondProcess() throws Exception {
        runUntilBoot(3);
        swap("right", "copy2"); // which comes in boot 3, with another nonce
        Running a = start("a");
        Running b = start("b");
        for (Running each : List.of(a, b)) {
            each.awaitRefusal(
                    Fault.Code.WRONG_PEER, "two processes use node id b", "boot 3", "copy");
            each.assertNothingTaken();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"copy1", "copy2"}) // an earlier boot, and the same boot
    void refusedCopyStaysHaltedAfterManyRestarts(String copy) throws Exception {
        runUntilBoot(3);
        swap("right", copy);
        Running a = start("a");
        Running refused = start("b");
        await().atMost(TIMEOUT).until(() -> !refused.refusals().isEmpty());
        stop(refused);
        stop(a);
        for (int i = 0; i <= HostIdentity.REMEMBERED + 1; i++) {
            FileStorage.in(root.resolve("b")).open(new ClusterId("test"), NodeId.of("b")).close();
        }
        Running b = start("b"); // with a boot that its peer would accept
        assertThatThrownBy(() -> add(b)).hasMessageContaining("LOG_REVERTED");
        assertThat(b.group().status().role()).isEqualTo(Role.HALTED);
    }

    @Test
    void peersAcceptADirectoryWhoseFaultWasCleared() throws Exception {
        runUntilBoot(3);
        swap("right", "copy1");
        Running a = start("a");
        Running refused = start("b");
        refused.awaitRefusal(Fault.Code.LOG_REVERTED, "boot 3 was seen");
        stop(refused);
        Disk disk = StorageInspection.writableDisk(root.resolve("b"));
        assertThat(StorageInspection.directoryFault(disk)).isNotNull();
        StorageInspection.clearFaults(disk, null);
        assertThat(add(start("b"))).isEqualTo(4);
        assertThat(a.group().status().fault()).isNull();
    }

    @Test
    void clearedCopyCatchesUpFromALeaderThatRemembersItsLostEntries() throws Exception {
        peers.add(third);
        Running a = start("a");
        start("c");
        Running b = start("b");
        assertThat(add(b)).isEqualTo(1);
        stop(b);
        copy(root.resolve("b"), root.resolve("copy"));
        assertThat(add(a)).isEqualTo(2); // another node leads from here on
        b = start("b");
        assertThat(add(b)).isEqualTo(3);
        assertThat(read(b)).isEqualTo(3);
        assertThat(add(b)).isEqualTo(4);
        assertThat(read(b)).isEqualTo(4);
        stop(b);

        swap("right", "copy");
        Running refused = start("b");
        await().atMost(TIMEOUT).until(() -> !refused.refusals().isEmpty());
        stop(refused);
        StorageInspection.clearFaults(StorageInspection.writableDisk(root.resolve("b")), null);
        assertThat(read(start("b"))).isEqualTo(4);
    }

    /** Unlike a forwarded proposal, a read waits for the host's own replica. */
    private static long read(Running host) throws Exception {
        return host.group().read(Payload.EMPTY).get(60, TimeUnit.SECONDS).asLong();
    }

    @Test
    void copyStartedElsewhereIsRejectedWhileOriginalServes() throws Exception {
        runUntilBoot(3);
        Running a = start("a");
        Running right = start("b");
        assertThat(add(right)).isEqualTo(4);
        Running copy = start("b", root.resolve("copy2"), List.of(peers.get(0), elsewhere));
        for (Running each : List.of(a, copy)) {
            each.awaitRefusal(
                    Fault.Code.LOG_REVERTED, "node b connected with boot 3", "boot 4 was seen");
        }
        assertThat(add(right)).isEqualTo(5);
        assertThat(add(a)).isEqualTo(6);
        assertThat(copy.transport().counters().framesReceived()).isZero();
        assertThat(a.group().status().fault()).isNull();
    }
}
