package dev.lockstep.raft.testkit.diagnosis;

import dev.lockstep.raft.model.Payload;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Tests whether anything but its own commands affects an instance. */
final class DeterminismExperiments {
    private static final int REPETITIONS = 12;

    private final Trials trials;

    DeterminismExperiments(Trials trials) {
        this.trials = trials;
    }

    /** Watches an idle instance while another one applies commands. */
    @Nullable Finding sharedState() {
        Difference first = idleChange(true);
        // The controls exclude queries and snapshots that vary by themselves.
        if (first == null
                || idleChange(false) != null
                || idleChange(true) == null
                || Clocks.explain(first)) {
            return null;
        }
        return first.finding(
                "instances share state: commands applied to one instance changed another."
                        + " Keep the state in instance fields, and create new state in the factory."
                        + changedStatics(),
                "before",
                "after");
    }

    private @Nullable Difference idleChange(boolean otherIsBusy) {
        Instance idle = trials.at(0);
        Instance other = trials.at(0);
        List<Trials.Observation> before = trials.answers(idle);
        Payload saved = idle.save();
        int from = 0;
        for (int to : trials.positions()) {
            if (otherIsBusy) {
                other.applyAll(trials.commands(from, to));
            }
            from = to;
            Clocks.awaitTick();
            Difference change = Trials.firstDifference(before, trials.answers(idle));
            if (change != null) {
                return change;
            }
            Payload now = idle.save();
            if (!Values.isPermutation(saved, now)) {
                return new Difference("the snapshot of the idle instance", saved, now);
            }
        }
        return null;
    }

    /** Gives the same commands to several new instances, one after the other. */
    @Nullable Finding repeat() {
        List<Integer> ends = new ArrayList<>(Collections.nCopies(REPETITIONS, trials.end()));
        ends.addAll(trials.positions());
        List<Difference> differences = new ArrayList<>();
        for (int end : ends) {
            Clocks.awaitTick();
            Difference difference = trials.compare(() -> trials.at(0), 0, end);
            if (difference != null) {
                differences.add(difference);
            }
        }
        if (differences.isEmpty()) {
            return trials.subject().comparesSnapshots() ? repeatSnapshot() : null;
        }
        return differences.get(0).finding(cause(differences), "one instance", "another instance");
    }

    private @Nullable Finding repeatSnapshot() {
        Instance instance = trials.at(trials.end());
        Payload first = instance.save();
        Clocks.awaitTick();
        Payload other = trials.at(trials.end()).save();
        if (Values.isPermutation(first, other)) {
            return null;
        }
        if (!Values.isPermutation(first, instance.save())) {
            return new Finding(
                    "compareSnapshots() does not suit this state machine: two snapshots"
                            + " of one unchanged instance differ. Use compareStates instead.",
                    null);
        }
        Difference difference = new Difference(Difference.SNAPSHOT, first, other);
        return difference.finding(cause(List.of(difference)), "one instance", "another instance");
    }

    private String cause(List<Difference> differences) {
        Difference first = differences.get(0);
        if (first.what().equals(Difference.VIEW) && lacksEquals(first)) {
            return "the view of the state is compared by identity. Return a value that"
                    + " implements equals(), such as a map of records.";
        }
        if (differences.stream().allMatch(Clocks::explain)) {
            return "the state machine reads the system clock. Use Command.timestampMillis().";
        }
        if (differences.stream().allMatch(Difference::isReordering)) {
            return "the iteration order differs between instances, as in a hash table whose"
                    + " keys have identity hash codes. Use a sorted collection.";
        }
        if (differences.stream().allMatch(each -> each.what().equals(Difference.HASH))) {
            return "stateHash() differs between new instances that applied the same commands"
                    + " and gave the same results. Remove identity hash codes, random numbers and"
                    + " clock values from the hash and the state.";
        }
        if (differences.stream().allMatch(each -> each.what().equals(Difference.HASHER))) {
            return "the state's hash differs between new instances that applied the same"
                    + " commands and gave the same results. Remove identity hash codes, random"
                    + " numbers and clock values from the state and its hasher.";
        }
        String statics = changedStatics();
        return "the state machine isn't deterministic: new instances disagree after the same"
                + " commands, without any snapshot. Look for "
                + (statics.isEmpty()
                        ? "random numbers, identity hash codes, a clock or other outside input."
                        : "state shared through a static field, then for random numbers or a clock."
                                + statics);
    }

    private static boolean lacksEquals(Difference difference) {
        String identity = "@\\p{XDigit}{5,8}\\b(?<=[A-Z]\\w{0,80}@\\p{XDigit}{5,8})";
        return Values.text(difference.expected(), true)
                .replaceAll(identity, "")
                .equals(Values.text(difference.actual(), true).replaceAll(identity, ""));
    }

    private String changedStatics() {
        List<String> names =
                Fields.staticsChangedBy(trials.at(0), trials.commands(0, trials.end()));
        return names.isEmpty()
                ? ""
                : "\n  static fields that apply() changes: " + String.join(", ", names);
    }
}
