package dev.lockstep.raft.harness.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.harness.Harness;
import dev.lockstep.raft.harness.history.Call;
import dev.lockstep.raft.harness.history.HistoryWriter;
import dev.lockstep.raft.harness.history.Request;
import dev.lockstep.raft.harness.history.Response;
import dev.lockstep.raft.node.RaftHost;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MainTest {
    private final StringWriter output = new StringWriter();
    @TempDir Path directory;

    @ParameterizedTest
    @CsvSource({
        "--backend vm, use process or docker",
        "--workload queue, unknown workload",
        "'--workload lock,set', run other workloads separately",
        "--workload watch --backend docker, use --backend process",
        "'--workload rocksdb,set', run other workloads separately",
        "--workload rocksdb --backend docker, use --backend process",
        "'--workload rocksdb --nemesis kill-in-transfer,flood', unknown nemesis 'flood'",
        "'--workload shards,set', run other workloads separately",
        "--workload shards --backend docker, use --backend process",
        "--workload shards --nemesis pause, omit --nodes and --nemesis",
        "--workload shards --nodes 5, omit --nodes and --nemesis",
        "--nemesis flood, unknown nemesis",
        "--nodes 2, must be 3 to 9",
        "--minutes 0, must be positive",
        "--minutes NaN, must be positive",
        "--minutes 1e30, at most 7 days",
        "--rate 0, must be positive",
        "--seed x, --seed",
        "--class-path-prefix missing, cannot use missing",
        "check, HISTORY",
        "check missing.ndjson, missing.ndjson"
    })
    void invalidInputFailsWithOneLine(String arguments, String message) {
        assertThat(run(arguments.split(" "))).isEqualTo(1);
        assertThat(output.toString()).startsWith("FAILED: ").contains(message).hasLineCount(1);
    }

    @Test
    void versionIsThatOfTheLibrary() {
        assertThat(run("--version")).isZero();
        assertThat(output.toString().strip())
                .isEqualTo("lockstep-harness " + RaftHost.libraryVersion());
    }

    @Test
    void helpListsTheNemeses() {
        assertThat(run("--help")).isZero();
        assertThat(output.toString()).contains("--minutes", "membership", "check");
    }

    @ParameterizedTest
    @CsvSource({"5, 0, PASSED: 2 successful", "7, 1, FAILED: counter"})
    void offlineCheckEndsWithTheVerdict(String value, int status, String verdict) throws Exception {
        try (HistoryWriter history = new HistoryWriter(directory.resolve(Harness.HISTORY_FILE))) {
            Request increment = Request.of("counter", "c", "increment", "5");
            history.write(new Call(0, "n1", increment, Response.ok("5"), 1, 2, false));
            Request read = Request.of("counter", "c", Request.READ);
            history.write(new Call(0, "n1", read, Response.ok(value), 3, 4, true));
        }
        Path report = directory.resolve("again.html");
        assertThat(run("check", directory.toString(), "--report=" + report)).isEqualTo(status);
        assertThat(output.toString().lines()).last().asString().startsWith(verdict);
        assertThat(report).isNotEmptyFile();
    }

    private int run(String... arguments) {
        PrintWriter writer = new PrintWriter(output);
        return Main.commandLine().setOut(writer).setErr(writer).execute(arguments);
    }
}
