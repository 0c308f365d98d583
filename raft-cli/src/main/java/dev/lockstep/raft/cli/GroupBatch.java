package dev.lockstep.raft.cli;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Function;

/**
 * The groups of one command. A group that fails does not keep the others from their turn.
 *
 * @param notOpen those of the groups that are open on no node that responded
 * @param unnamed the number of further groups, whose names are unknown
 * @param warnings the reasons why there may be other groups
 */
record GroupBatch(List<String> names, Set<String> notOpen, int unnamed, List<String> warnings) {
    GroupBatch(List<String> names) {
        this(names, Set.of(), 0, List.of());
    }

    GroupBatch withNames(List<String> others) {
        return new GroupBatch(others, notOpen, unnamed, warnings);
    }

    /**
     * Runs an action on each group and passes its result to the output.
     *
     * @throws CommandException naming every group that is not done
     */
    void forEach(Output output, Function<String, Object> action) {
        warnings.forEach(warning -> output.warn("warning: " + warning));
        List<String> problems = new ArrayList<>();
        List<String> notDone = new ArrayList<>();
        Exit exit = unnamed > 0 ? Exit.REFUSED : Exit.OK;
        for (int i = 0; i < names.size(); i++) {
            String name = names.get(i);
            try {
                checkOpen(name);
                output.addGroup(action.apply(name));
            } catch (CommandException e) {
                boolean carryOn = e.exit == Exit.REFUSED || e.exit == Exit.UNREACHABLE;
                exit = carryOn && exit == Exit.REFUSED ? exit : e.exit;
                notDone.add(name);
                String problem = "group " + name + ": " + e.getMessage();
                if (names.size() == 1) {
                    problems.add(problem);
                } else {
                    output.warn(problem);
                }
                output.addFailedGroup(name, CommandException.describe(e));
                // Wrong credentials fail everywhere, and an unknown outcome needs the operator.
                if (!carryOn) {
                    for (String rest : names.subList(i + 1, names.size())) {
                        notDone.add(rest);
                        output.addFailedGroup(rest, "not attempted");
                    }
                    break;
                }
            }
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
