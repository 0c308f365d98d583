package dev.lockstep.raft.cli;

import dev.lockstep.raft.admin.api.ClusterInfo;
import dev.lockstep.raft.admin.api.Diagnosis;
import dev.lockstep.raft.admin.api.Finding;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The {@code doctor} command. */
@Command(
        name = "doctor",
        description = {
            "Reports risks, each with its remedy. Changes nothing.",
            "Exits with 1 if there is a warning."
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
        for (String check : skipped) {
            if (!Diagnosis.CHECKS.contains(check)) {
                throw new CommandException(
                        Exit.USAGE,
                        "there is no check '"
                                + check
                                + "'; the checks are "
                                + String.join(", ", Diagnosis.CHECKS));
            }
        }
        Diagnosis all = ask(connection.open());
        List<Finding> findings =
                all.findings().stream().filter(each -> !skipped.contains(each.check())).toList();
        output.json(new Diagnosis(all.cluster(), all.node(), findings));
        List<Finding> warnings = having(findings, Finding.WARNING);
        List<Finding> unchecked = having(findings, Finding.NOT_CHECKED);
        for (Finding warning : warnings) {
            output.text(line("WARNING", warning.check(), warning));
            output.text("  Remedy: " + warning.remedy());
        }
        printUnchecked(unchecked);
        if (verbose) {
            having(findings, Finding.OK)
                    .forEach(each -> output.text(line("ok", each.check(), each)));
        }
        long incomplete = unchecked.stream().map(Finding::check).distinct().count();
        output.text(
                "Cluster "
                        + all.cluster()
                        + ": "
                        + (warnings.isEmpty()
                                ? "no warnings"
                                : Output.count(warnings.size(), "warning"))
                        + (incomplete == 0
                                ? ""
                                : ", " + Output.count(incomplete, "check") + " incomplete")
                        + ".");
        return warnings.isEmpty() ? Exit.OK.code : Exit.CHECK_FAILED.code;
    }

    /** During an upgrade, the given endpoint may be too old to run the checks. */
    private static Diagnosis ask(Cluster cluster) {
        ClusterInfo status = cluster.status();
        List<String> candidates = new ArrayList<>(List.of(status.node()));
        status.nodes().stream()
                .filter(node -> node.info() != null && !node.node().equals(status.node()))
                .forEach(node -> candidates.add(node.node()));
        CommandException failure = null;
        for (String node : candidates) {
            try {
                return cluster.get(node, Diagnosis.PATH, Diagnosis.class);
            } catch (CommandException e) {
                if (failure == null && !e.unsupported) {
                    failure = e;
                }
            }
        }
        throw failure != null
                ? failure
                : new CommandException(
                        Exit.REFUSED,
                        "not checked: every node that responds runs an older release without this command. Upgrade at least one");
    }

    /** Prints one line for each reason, because a missing node affects most checks. */
    private void printUnchecked(List<Finding> unchecked) {
        Map<Finding, List<String>> checks = new LinkedHashMap<>();
        for (Finding each : unchecked) {
            checks.computeIfAbsent(
                            new Finding("", each.status(), each.nodes(), each.message(), null),
                            unused -> new ArrayList<>())
                    .add(each.check());
        }
        checks.forEach(
                (reason, names) ->
                        output.text(line("not checked", String.join(", ", names), reason)));
    }

    private static List<Finding> having(List<Finding> findings, String status) {
        return findings.stream().filter(each -> each.status().equals(status)).toList();
    }

    private static String line(String status, String checks, Finding finding) {
        return status
                + " ["
                + checks
                + "] "
                + (finding.nodes().isEmpty() ? "" : String.join(", ", finding.nodes()) + ": ")
                + finding.message();
    }
}
