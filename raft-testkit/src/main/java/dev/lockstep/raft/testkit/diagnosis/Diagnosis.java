package dev.lockstep.raft.testkit.diagnosis;

import org.jspecify.annotations.Nullable;

/**
 * Runs the experiments. Each changes one thing against a reference instance, and is conclusive only
 * if the experiments before it found nothing.
 */
final class Diagnosis {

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
            found = SideEffectExperiments.diagnose(trials);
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
}
