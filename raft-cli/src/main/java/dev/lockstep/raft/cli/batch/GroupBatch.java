package dev.lockstep.raft.cli.batch;

import dev.lockstep.raft.cli.console.CommandException;
import dev.lockstep.raft.cli.console.Exit;
import dev.lockstep.raft.cli.console.Output;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;

/**
 * The groups of one command. A group that fails does not keep the others from their turn.
 *
 * @param notOpen those of the groups that are open on no node that responded
 * @param unnamed the number of further groups, whose names are unknown
 * @param warnings the reasons why there may be other groups
 */
public record GroupBatch(
        List<String> names, Set<String> notOpen, int unnamed, List<String> warnings) {
    /** If groups fail in different ways, the first of these is the command's exit code. */
    private static final List<Exit> PRECEDENCE =
            List.of(
                    Exit.UNKNOWN,
                    Exit.UNAUTHORIZED,
                    Exit.USAGE,
                    Exit.CHECK_FAILED,
                    Exit.REFUSED,
                    Exit.UNREACHABLE);

    GroupBatch(List<String> names) {
        this(names, Set.of(), 0, List.of());
    }

    public GroupBatch withNames(List<String> others) {
        return new GroupBatch(others, notOpen, unnamed, warnings);
    }

    /**
     * Runs an action on each group and passes its result to the output.
     *
     * @param concurrency the most groups to work on at once
     * @throws CommandException naming every group that is not done
     */
    public void forEach(Output output, int concurrency, GroupRunner.Action action) {
        warnings.forEach(warning -> output.warn("warning: " + warning));
        List<String> problems = new ArrayList<>();
        List<String> notDone = new ArrayList<>();
        Set<Exit> exits = EnumSet.of(unnamed > 0 ? Exit.REFUSED : Exit.OK);
        GroupRunner.Action ifOpen =
                (name, own) -> {
                    checkOpen(name);
                    return action.run(name, own);
                };
        Consumer<GroupRunner.Outcome> report =
                outcome -> {
                    CommandException e = outcome.failure();
                    if (e == null) {
                        output.addGroup(Objects.requireNonNull(outcome.result()));
                        return;
                    }
                    exits.add(e.exit);
                    notDone.add(outcome.group());
                    String problem = "group " + outcome.group() + ": " + e.getMessage();
                    if (names.size() == 1) {
                        problems.add(problem);
                    } else {
                        output.warn(problem);
                    }
                    output.addFailedGroup(outcome.group(), CommandException.describe(e));
                };
        for (String rest : new GroupRunner(output, ifOpen, concurrency).run(names, report)) {
            notDone.add(rest);
            output.addFailedGroup(rest, "not attempted");
        }
        if (names.size() > 1 && !notDone.isEmpty()) {
            problems.add(
                    notDone.size()
                            + " of "
                            + names.size()
                            + " groups failed or were not attempted: "
                            + String.join(", ", notDone));
        }
        if (unnamed > 0) {
            problems.add(noReplicaResponds(unnamed));
        }
        if (!problems.isEmpty()) {
            Exit exit = PRECEDENCE.stream().filter(exits::contains).findFirst().orElseThrow();
            throw new CommandException(exit, String.join("; ", problems));
        }
    }

    static String noReplicaResponds(int groups) {
        return "no replica responds for "
                + Output.count(groups, "group")
                + "; start the nodes that are down, or use --group";
    }

    private void checkOpen(String name) {
        if (notOpen.contains(name)) {
            throw new CommandException(
                    Exit.REFUSED,
                    "it is closed, or its nodes do not respond; open it or start them, or leave it"
                            + " out with --except "
                            + name);
        }
    }
}
