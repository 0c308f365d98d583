package dev.lockstep.raft.cli;

import dev.lockstep.raft.admin.api.Members;
import dev.lockstep.raft.cli.console.Output;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;

/**
 * How well a membership protects a group.
 *
 * @param voters the nodes that vote, or will once they have caught up
 * @param copies the nodes that store the state
 */
record Redundancy(int voters, int copies) {
    private static final int USUAL = 3;

    static Redundancy of(Members members) {
        Set<String> nodes = new HashSet<>(members.voters());
        nodes.addAll(members.joining());
        int voters = nodes.size();
        nodes.addAll(members.learners());
        members.witnesses().forEach(nodes::remove);
        return new Redundancy(voters, nodes.size());
    }

    /** What the operator has said about the number of voters. */
    enum Count {
        UNSTATED,
        /** A replacement was meant to keep it. */
        SAME,
        /** The operator has listed the voters. */
        LISTED
    }

    /**
     * Describes what a change has cost a group, if anything. The step from four voters to three
     * ends every move of a replica, so it is no warning unless the count was meant to stay.
     */
    Optional<String> lossSince(Redundancy before, String group, Count count) {
        boolean isReplacement = count == Count.SAME;
        boolean fewerVoters = voters < before.voters;
        boolean fewerCopies = copies < before.copies;
        if (!fewerVoters && !fewerCopies) {
            return Optional.empty();
        }
        String change =
                "group %s went from %d to %s, and from %d to %d full %s"
                        .formatted(
                                group,
                                before.voters,
                                Output.count(voters, "voter"),
                                before.copies,
                                copies,
                                copies == 1 ? "copy" : "copies");
        boolean mayBeUnintended =
                isReplacement || (count == Count.UNSTATED && spare() < before.spare());
        boolean isWeaker =
                (fewerVoters && (mayBeUnintended || voters < USUAL))
                        || (fewerCopies && copies < USUAL && (fewerVoters || copies == 1));
        if (!isWeaker) {
            return Optional.of("note: " + change);
        }
        return Optional.of(
                "warning: "
                        + change
                        + (isReplacement ? ", because the successor was already a member" : "")
                        + ". It tolerates the failure of "
                        + Output.count(spare(), "voter")
                        + ". Unless this is intended, open the group on another node and run"
                        + " 'lockstep members add NODE --group "
                        + group
                        + "'");
    }

    private int spare() {
        return (voters - 1) / 2;
    }
}
