package dev.lockstep.raft.shards;

import static dev.lockstep.raft.shards.SimulatedHosts.nodes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Files without a log may be another host's, or the last copy. */
class StoreFilesTest {
    @TempDir Path root;

    private SimulatedHosts withStores(UnaryOperator<String> directoryOfNode) {
        SimulatedHosts hosts = new SimulatedHosts(1, 1);
        hosts.set =
                node ->
                        Shards.builder("s", 1)
                                .store(root.resolve(directoryOfNode.apply(node)), d -> new Tally());
        return hosts;
    }

    @Test
    void newHostWithAnotherHostsStoresIsRefused() {
        SimulatedHosts hosts = withStores(node -> node.equals("n4") ? "n1" : node).found(3);

        assertThatThrownBy(() -> hosts.add(4, 4)).hasMessageContaining("s-0-of-1");

        hosts.pass(5000);
        assertThat(root.resolve("n1/s-0-of-1")).exists();
    }

    @Test
    void storesWithoutTheirLogsAreNotTakenForANewSet() {
        SimulatedHosts hosts = withStores(node -> node).found(3);
        nodes(1, 3).forEach(hosts::wipe);

        assertThatThrownBy(() -> hosts.start("n1"))
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContaining("no log");
        assertThat(hosts.host("n1").groups()).isEmpty();
    }

    @Test
    void filesWithoutALogAreReportedAndKept() throws IOException {
        SimulatedHosts hosts = withStores(node -> node).found(3).add(4, 4);
        hosts.crash("n4");
        Path files = Files.createDirectories(root.resolve("n4/s-0-of-1"));
        hosts.start("n4");
        hosts.pass(5000);

        assertThat(files).exists();
        assertThat(hosts.alarms()).singleElement().asString().contains("s-0-of-1", "n4");

        Files.delete(files);
        hosts.await("the warning ends", () -> hosts.alarms().isEmpty());
    }

    @Test
    void halfDeletedFilesAreGoneBeforeTheShardReturns() throws IOException {
        SimulatedHosts hosts = withStores(node -> node).found(3).add(4, 4);
        Path rest = Files.createDirectories(root.resolve("n4/s-0-of-1/rest"));
        Path marker = Files.createFile(root.resolve("n4/s-0-of-1.removed"));

        hosts.move("n2", nodes(2, 4));

        assertThat(rest).doesNotExist();
        assertThat(marker).doesNotExist();
    }

    @Test
    void filesStayForAsLongAsTheirLog() throws IOException {
        SimulatedHosts hosts = withStores(node -> node).found(3).add(4, 4);
        Path data = Files.createFile(root.resolve("n1/s-0-of-1/data"));
        hosts.invariants.failsRemovals = true;
        hosts.join(hosts.shards("n2").setHosts(nodes(2, 4)));

        hosts.await(
                "the deletion fails", () -> hosts.alarms().toString().contains("not be deleted"));
        assertThat(data).exists();
        assertThat(root.resolve("n1/s-0-of-1.removed")).exists();

        hosts.invariants.failsRemovals = false;
        hosts.await("n1 is empty", () -> root.resolve("n1").toFile().list().length == 0);
        assertThat(hosts.held("n1")).isEmpty();
    }

    @Test
    void interruptedDeletionIsFinishedAfterARestart() throws IOException {
        SimulatedHosts hosts = withStores(node -> node).found(3).add(4, 4);
        hosts.crash("n4");
        Files.createDirectories(root.resolve("n4/s-0-of-1/rest"));
        Files.createFile(root.resolve("n4/s-0-of-1.removed"));

        hosts.start("n4");

        hosts.await("n4 is empty", () -> root.resolve("n4").toFile().list().length == 0);
    }

    @Test
    void shardThatTheApplicationClosesIsReopenedWithItsFiles() throws IOException {
        SimulatedHosts hosts = withStores(node -> node).found(3);
        Path data = Files.createFile(root.resolve("n1/s-0-of-1/data"));
        hosts.host("n1").group("s-0-of-1").close();
        hosts.pass(5000);

        assertThat(hosts.host("n1").group("s-0-of-1").hasBeenReady()).isTrue();
        assertThat(data).exists();
    }

    @Test
    void markerBesideALogDeletesNothing() throws IOException {
        SimulatedHosts hosts = withStores(node -> node).found(3);
        hosts.crash("n1");
        Path data = Files.createFile(root.resolve("n1/s-0-of-1/data"));
        Path marker = Files.createFile(root.resolve("n1/s-0-of-1.removed"));

        hosts.start("n1");

        assertThat(data).exists();
        assertThat(marker).doesNotExist();
    }
}
