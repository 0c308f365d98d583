package dev.lockstep.raft.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.StateMachine;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(60)
class ConfiguredHostTest {
    @TempDir private Path directory;

    private RaftHost.Builder builder(Map<String, ?> settings) {
        return ConfigLoaderTest.minimal()
                .map(
                        Map.of(
                                "storage.directory",
                                directory,
                                "storage.segment-bytes",
                                "64KiB",
                                "transport.bind-address",
                                "127.0.0.1:0",
                                "election-timeout",
                                "200ms"))
                .map(settings)
                .load()
                .hostBuilder();
    }

    @Test
    void eachGroupRunsWithItsOwnOptions() throws Exception {
        Payload command = Payload.wrap(new byte[100]);
        Echo small = new Echo();
        Echo other = new Echo();
        try (RaftHost host =
                builder(
                                Map.of(
                                        "GROUPS_SMALL_MAX_PAYLOAD_BYTES",
                                        99,
                                        "GROUPS_SMALL_SNAPSHOT_ENTRIES",
                                        1))
                        .start()) {
            assertThat(host.open("other", other).propose(command).get()).isEqualTo(command);
            RaftGroup group = host.open("Small", small);
            assertThatThrownBy(() -> group.propose(command).get()).hasMessageContaining("99");
            group.propose(Payload.wrap(new byte[99])).get();
            small.snapshotTaken.get();
            assertThat(other.snapshotTaken).isNotDone();
        }
    }

    /** These limits allocate nothing, so the largest number is a way to turn each off. */
    @Test
    void limitsWithoutUpperBoundWorkAtTheLargestNumber() throws Exception {
        Map<String, Object> largest = new HashMap<>(Map.of("memory-bytes", "16TiB"));
        for (String key : Keys.ALL) {
            if (key.matches(
                    "max-(inflight|un|applying|pending|session).*|.*(cache|host-pending|kept-log)-bytes|snapshot-(bytes|entries)|compare-state-every")) {
                largest.put(key, Integer.MAX_VALUE);
            } else if (key.matches("storage.(log-bytes|.*second)|transport.max-queued.*")) {
                largest.put(key, Long.MAX_VALUE);
            }
        }
        assertThat(largest).hasSizeGreaterThan(20);
        Payload command = Payload.wrap(new byte[100_000]);
        try (RaftHost host = builder(largest).start()) {
            RaftGroup group = host.open("echo", new Echo());
            for (int i = 0; i < 5; i++) {
                assertThat(group.propose(command).get()).isEqualTo(command);
            }
        }
    }

    @Test
    void startRejectsGroupOptionsThatTheHostCannotHonor() {
        assertThatThrownBy(
                        builder(Map.of("sleep-after", "1m", "groups.a.election-timeout", "2s"))
                                ::start)
                .hasMessageContainingAll("group a", "failure detector");
        assertThatThrownBy(
                        builder(
                                        Map.of(
                                                "transport.max-frame-bytes",
                                                "2MiB",
                                                "groups.a.max-payload-bytes",
                                                "2MiB"))
                                ::start)
                .hasMessageContainingAll("group a", "max-payload-bytes 2097152");
        assertThatThrownBy(
                        builder(Map.of("host-cache-bytes", 1))
                                        .groupOptions("a", RaftOptions.defaults())
                                ::start)
                .hasMessageContainingAll("group a", "host-cache-bytes");
        assertThat(directory).isEmptyDirectory();
    }

    @Test
    void memoryBytesSetsTheBudget() throws IOException {
        try (RaftHost host = builder(Map.of("memory-bytes", "3GiB")).start()) {
            assertThat(host.memory().limitBytes()).isEqualTo(3L << 30);
        }
        try (RaftHost host = builder(Map.of("memory-bytes", "auto")).start()) {
            assertThat(host.memory().limitBytes()).isEqualTo(Runtime.getRuntime().maxMemory() / 4);
        }
        assertThatThrownBy(() -> builder(Map.of("memory-bytes", "64KiB")))
                .hasMessageContainingAll("memory-bytes", "at least 1 MiB");
    }

    @Test
    void zoneNamesTheHostsZone() throws IOException {
        try (RaftHost host = builder(Map.of("zone", "eu-west-1a")).start()) {
            assertThat(host.zone(host.identity().node())).contains("eu-west-1a");
        }
        assertThatThrownBy(() -> builder(Map.of("zone", "eu west")))
                .hasMessageContainingAll("zone", "A-Z a-z 0-9 . _ -", "eu west");
        assertThatThrownBy(() -> builder(Map.of("zone", ""))).hasMessageContaining("zone");
    }

    @Test
    void openChecksOptionsFromALookup() throws IOException {
        try (RaftHost host =
                builder(Map.of("host-pending-bytes", 1))
                        .groupOptions(name -> RaftOptions.defaults())
                        .start()) {
            assertThatThrownBy(() -> host.open("a", new Echo()))
                    .hasMessageContainingAll("group a", "host-pending-bytes");
            assertThat(host.groups()).isEmpty();
        }
    }

    @Test
    void builderSplitsPeerLists() {
        assertThatThrownBy(builder(Map.of()).peers("n2=a:1, n3=b:2,", "n4=[::1]:3\nn5=c:4")::start)
                .hasMessageContaining("not among the peers [n2, n3, n4, n5]");
    }

    private static final class Echo implements StateMachine {
        final CompletableFuture<Boolean> snapshotTaken = new CompletableFuture<>();

        @Override
        public Payload apply(Command command) {
            return command.payload();
        }

        @Override
        public Payload query(Payload question) {
            return question;
        }

        @Override
        public SnapshotSource snapshot() {
            return out -> snapshotTaken.complete(true);
        }

        @Override
        public void restore(DataInputStream in) {}
    }
}
