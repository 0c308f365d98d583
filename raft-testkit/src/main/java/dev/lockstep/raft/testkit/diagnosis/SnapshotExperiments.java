package dev.lockstep.raft.testkit.diagnosis;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.spi.SnapshotSource;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Tests {@code snapshot} and {@code restore} of a deterministic state machine. Only behaviour
 * counts, because equal states may have different snapshot bytes.
 */
final class SnapshotExperiments {
    private static final Duration TIME_PER_EXPERIMENT = Duration.ofSeconds(5);

    private final Trials trials;

    private interface Experiment {
        @Nullable Finding at(int position);
    }

    SnapshotExperiments(Trials trials) {
        this.trials = trials;
    }

    @Nullable Finding find() {
        for (Experiment experiment :
                List.<Experiment>of(
                        this::roundTrip, this::writeLate, this::restoreOverOlderState)) {
            long start = System.nanoTime();
            for (int position : trials.positions()) {
                if (System.nanoTime() - start > TIME_PER_EXPERIMENT.toNanos()) {
                    break;
                }
                Finding found = experiment.at(position);
                if (found != null) {
                    return found;
                }
            }
        }
        return null;
    }

    /** Tries, at one position, the two situations that few fault schedules produce. */
    boolean passesSpotCheck() {
        int middle = trials.end() / 2;
        return writeLate(middle) == null && restoreOverOlderState(middle) == null;
    }

    private @Nullable Finding roundTrip(int position) {
        Payload snapshot = trials.at(position).save();
        Instance copy = trials.at(0);
        int unread = copy.load(snapshot);
        Difference difference = trials.compareFrom(position, () -> restored(0, snapshot));
        if (difference == null) {
            return null;
        }
        String fields = fields(position, copy);
        List<String> warnings = warnings(position);
        String cause;
        if (!warnings.isEmpty()) {
            cause =
                    "a restored state behaves differently from the running one. Possible reasons:\n  "
                            + String.join("\n  ", warnings);
        } else if (unread > 0) {
            cause =
                    "restore() reads too little: it left "
                            + unread
                            + " of the snapshot's "
                            + snapshot.size()
                            + " bytes unread. Read everything that writeTo() writes.";
        } else if (onlyReorders(difference)) {
            cause =
                    "the iteration order changes when a snapshot is restored. Use a"
                            + " sorted collection, or preserve the order.";
        } else if (restoreAltersSnapshot(position, snapshot, copy)) {
            cause =
                    "restore() does not rebuild the state that the snapshot holds. Read"
                            + " and assign every field in the order written.";
        } else {
            cause =
                    "state is missing from the snapshot. Write every field in"
                            + " snapshot(), or recompute it in restore().";
        }
        return difference.finding(
                cause + fields, "original", "restored after " + position + " commands");
    }

    private List<String> warnings(int position) {
        Instance instance = trials.at(position);
        instance.save(); // commits a durable state machine
        SnapshotSource source = instance.machine().snapshot();
        try {
            return source.warnings();
        } finally {
            source.close();
        }
    }

    /** Two numbers can have the same digits by chance, so one reordering is not enough. */
    private boolean onlyReorders(Difference first) {
        return first.isReordering()
                && trials.positions().stream()
                        .allMatch(
                                position -> {
                                    Difference other =
                                            trials.compareFrom(
                                                    position,
                                                    () -> restored(0, trials.at(position).save()));
                                    return other == null || other.isReordering();
                                });
    }

    private boolean restoreAltersSnapshot(int position, Payload snapshot, Instance copy) {
        Payload again = copy.save();
        // A hash table may change its order once. Swapped fields change places in every round trip.
        return snapshot.equals(trials.at(position).save())
                && (!Values.isPermutation(snapshot, again)
                        || !again.equals(restored(0, again).save()));
    }

    private @Nullable Finding writeLate(int position) {
        for (int written : List.of(Math.min(position + 1, trials.end()), trials.end())) {
            Difference difference =
                    trials.compareFrom(
                            position,
                            () ->
                                    restored(
                                            0,
                                            trials.at(position)
                                                    .save(trials.commands(position, written))));
            if (difference != null) {
                return difference.finding(
                        "the snapshot shares mutable state with the state machine:"
                                + " commands applied between snapshot() and writeTo() change it."
                                + " Make a deep copy in snapshot().",
                        "snapshot written at once",
                        "snapshot written later");
            }
        }
        return null;
    }

    private @Nullable Finding restoreOverOlderState(int position) {
        Payload snapshot = trials.at(position).save();
        for (int older : trials.positions().headSet(position, false)) {
            Difference difference = trials.compareFrom(position, () -> restored(older, snapshot));
            if (difference != null) {
                String fields =
                        difference.actual() instanceof MachineException
                                ? ""
                                : fields(position, restored(older, snapshot));
                return difference.finding(
                        "restore() does not clear the previous state. A lagging replica"
                                + " restores into a used instance, so replace all of its state."
                                + fields,
                        "restored into a new instance",
                        "restored into a used instance");
            }
        }
        return null;
    }

    private Instance restored(int position, Payload snapshot) {
        Instance instance = trials.at(position);
        instance.load(snapshot);
        return instance;
    }

    private String fields(int position, Instance actual) {
        List<String> names = Fields.differing(trials.at(position), trials.at(position), actual);
        return names.isEmpty()
                ? ""
                : "\n  fields that differ after restore(): " + String.join(", ", names);
    }
}
