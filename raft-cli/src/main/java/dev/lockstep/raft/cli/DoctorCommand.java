package dev.lockstep.raft.cli;

import dev.lockstep.raft.admin.api.Diagnosis;
import dev.lockstep.raft.cli.console.CommandException;
import dev.lockstep.raft.cli.console.Exit;
import dev.lockstep.raft.cli.console.Output;
import dev.lockstep.raft.cli.remote.Cluster;
import dev.lockstep.raft.cli.remote.Connection;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The {@code doctor} command. */
@Command(
        name = "doctor",
        description = {
            "Reports faults and risks, each with its remedy. Changes nothing.",
            "Exits with 1 if there is a warning or a critical finding."
        })
final class DoctorCommand implements Callable<Integer> {
    @Option(
            names = "--skip",
            split = ",",
            paramLabel = "CHECK",
            description = "Ignore these checks. --verbose shows their names.")
    List<String> skipped = new ArrayList<>();

    @Option(
            names = {"-v", "--verbose"},
            description = "Also show the checks that pass.")
    boolean verbose;

    private final Connection connection;
    private final Output output;

    DoctorCommand(Connection connection, Output output) {
        this.connection = connection;
        this.output = output;
    }

    @Override
    public Integer call() {
        Cluster cluster = connection.open();
        Diagnosis all = FindingsReport.ask(cluster, cluster.status());
        Set<String> known = new LinkedHashSet<>(Diagnosis.CHECKS);
        all.findings().forEach(each -> known.add(each.check()));
        for (String check : skipped) {
            if (!known.contains(check)) {
                throw new CommandException(
                        Exit.USAGE,
                        "there is no check '"
                                + check
                                + "'; the checks are "
                                + String.join(", ", known));
            }
        }
        FindingsReport report =
                FindingsReport.unfolded(
                        all.findings().stream()
                                .filter(each -> !skipped.contains(each.check()))
                                .toList());
        output.json(new Diagnosis(all.cluster(), all.node(), report.findings()));
        report.print(output, Integer.MAX_VALUE);
        if (verbose) {
            report.printPassed(output);
        }
        output.text("Cluster " + all.cluster() + ": " + report.summary() + ".");
        return report.causes().isEmpty() ? Exit.OK.code : Exit.CHECK_FAILED.code;
    }
}
