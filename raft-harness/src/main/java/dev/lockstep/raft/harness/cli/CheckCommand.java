package dev.lockstep.raft.harness.cli;

import dev.lockstep.raft.harness.Harness;
import dev.lockstep.raft.harness.RunResult;
import dev.lockstep.raft.harness.coordination.CoordinationApplication;
import dev.lockstep.raft.harness.workload.Workloads;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** The offline check. */
@Command(name = "check", description = "Checks a saved history again.")
final class CheckCommand implements Callable<Integer> {
    @Parameters(paramLabel = "HISTORY", description = "An NDJSON file, or the directory of a run.")
    private Path history = Path.of("");

    @Option(names = "--report", paramLabel = "FILE", description = "A new file for an HTML report.")
    private @Nullable Path report;

    @Spec private CommandSpec spec = CommandSpec.create();

    @Override
    public Integer call() throws IOException {
        // The run's own report has faults and leaders, which a history cannot restore.
        if (report != null && Files.exists(report)) {
            throw new IOException(report + " exists; choose a new file for --report");
        }
        Path file = Files.isDirectory(history) ? history.resolve(Harness.HISTORY_FILE) : history;
        RunResult result =
                Harness.check(
                        file, Workloads.named("all,bank"), CoordinationApplication.scenarios());
        if (report != null) {
            result.report().writeHtml(report);
        }
        spec.commandLine().getOut().println(result.summary());
        return result.passed() ? 0 : 1;
    }
}
