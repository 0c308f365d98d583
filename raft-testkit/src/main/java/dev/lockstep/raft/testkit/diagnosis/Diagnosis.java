package dev.lockstep.raft.testkit.diagnosis;

import dev.lockstep.raft.model.Payload;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Runs the experiments. Each changes one thing against a reference instance, and is conclusive only
 * if the experiments before it found nothing.
 */
final class Diagnosis {
    private static final int MAX_SINGLE_QUERIES = 50;

    private final Trials trials;

    Diagnosis(Trials trials) {
        this.trials = trials;
    }

    @Nullable Finding find() {
        DeterminismExperiments determinism = new DeterminismExperiments(trials);
        try {
            Finding found = determinism.sharedState();
            if (found == null) {
                found = determinism.repeat();
            }
            if (found != null) {
                return found;
            }
            found = mutatingQuery();
            if (found == null) {
                found = new SnapshotExperiments(trials).find();
            }
            if (found == null) {
                Clocks.awaitNextSecond();
            }
            // A coarse clock may have advanced since the reference ran, which voids the finding.
            Finding control = determinism.repeat();
            return control != null ? control : found;
        } catch (MachineException e) {
            return e.finding();
        }
    }

    private @Nullable Finding mutatingQuery() {
        for (int position : trials.positions()) {
            Difference byAll = trials.compare(() -> trials.at(0), 0, position, trials.queries());
            if (byAll == null) {
                continue;
            }
            String cause =
                    "query() changes the state. A query runs on one replica only; change the state in apply().";
            for (Payload query : trials.queries().stream().limit(MAX_SINGLE_QUERIES).toList()) {
                Difference byOne = trials.compare(() -> trials.at(0), 0, position, List.of(query));
                if (byOne != null) {
                    return byOne.finding(
                            cause, "without earlier queries", "after query " + Values.show(query));
                }
            }
            return byAll.finding(cause, "without earlier queries", "after queries");
        }
        return null;
    }
}
