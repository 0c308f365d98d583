package dev.lockstep.compatibility;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.FieldSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks what a host of the release and one of this version need of each other. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class MixedPairIT {
    private static final List<String> NODES = List.of("old", "new");

    private MixedCluster cluster;

    @BeforeAll
    void startCluster(@TempDir(cleanup = CleanupMode.ON_SUCCESS) Path directory) throws Exception {
        cluster = new MixedCluster(directory, "pair", RowsHost.class, "old", "new");
        cluster.configure(node -> "proposal-timeout=30s");
        cluster.startWithoutWaiting(Release.version(), "old");
        cluster.startWithoutWaiting(Version.current(), "new");
        for (String node : NODES) {
            cluster.awaitReady(node);
        }
    }

    @AfterAll
    void stopCluster() throws Exception {
        if (cluster != null) {
            cluster.close();
        }
    }

    /** The release holds latches back until every member has advertised feature level 3. */
    @ParameterizedTest
    @FieldSource("NODES")
    void latchWorksThroughEitherHost(String leader) throws Exception {
        cluster.lockstep("transfer", leader, "--all-groups");
        for (String node : NODES) {
            assertThat(cluster.host(node).ask("latch " + leader + "-" + node)).isEqualTo("true");
        }
    }

    /** The release forwards the request only to a leader that has advertised transfers. */
    @ParameterizedTest
    @CsvSource({"old, new", "new, old"})
    void leaderGrantsTheOtherVersionsTransferRequest(String leader, String follower)
            throws Exception {
        var reply = new AtomicReference<String>();
        MixedCluster.poll( // a transfer can time out
                () -> "ensureLeader on " + follower + " ends with " + reply,
                () -> {
                    assertThat(cluster.host(leader).ask("contents")).startsWith("names=");
                    if (cluster.host(leader).ask("ensure-leader " + leader).equals(leader)) {
                        reply.set(cluster.host(follower).ask("ensure-leader " + follower));
                    }
                    return follower.equals(reply.get());
                });
    }

    /**
     * Without the last two attributes, the release only takes slower paths. It stores what its peer
     * has advertised, so the test reads its files.
     */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "feature-level=4",
                "supports.transfer=1",
                "supports.schedule=1",
                "supports.urgent-whole=1"
            })
    void releaseRecordsTheAdvertisedAttribute(String attribute) throws Exception {
        MixedCluster.poll(
                () -> "the release has no record of " + attribute,
                () -> hasStored("lockstep." + attribute));
    }

    private boolean hasStored(String text) {
        try (Stream<Path> files = Files.list(cluster.data("old"))) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                if (Files.readString(file, ISO_8859_1).contains(text)) {
                    return true;
                }
            }
            return false;
        } catch (NoSuchFileException renamed) {
            return false;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** A GET changes nothing, and a route that takes POST answers it with 405. */
    @Test
    void adminRoutesRemain() throws Exception {
        String page = Files.readString(Release.source().resolve("docs/reference/admin-api.md"));
        List<String> routes = Text.matches(page, "`(?:GET|POST) (/v1/[\\w/-]+)`");
        assertThat(routes).contains("/v1/cluster", "/v1/latches/delete");
        List<String> gone = new ArrayList<>();
        for (String route : routes) {
            if (cluster.get("new", route).statusCode() == 404) {
                gone.add(route);
            }
        }
        assertThat(cluster.get("new", "/v1/missing").statusCode()).isEqualTo(404);
        Breaks.assertListed(Breaks.Kind.ROUTE, gone);
    }
}
