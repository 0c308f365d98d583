package dev.lockstep.raft.testkit;

import dev.lockstep.raft.testkit.diagnosis.FailedRun;
import dev.lockstep.raft.testkit.diagnosis.Finding;
import dev.lockstep.raft.testkit.diagnosis.Shrinker;
import dev.lockstep.raft.testkit.engine.VirtualTime;
import dev.lockstep.raft.testkit.logging.QuietLogging;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Runs a simulation quietly. If it fails, shrinks it, replays it for the report and diagnoses it.
 */
final class FailureExplainer {
    /** One execution of a simulation. */
    interface Run<R> {
        R run(VirtualTime time, List<FaultAction> faults, @Nullable RunRecorder recorder)
                throws FailedRun;
    }

    private final long seed;
    private final Run<?> run;
    private FailedRun failure;

    private FailureExplainer(long seed, Run<?> run, FailedRun failure) {
        this.seed = seed;
        this.run = run;
        this.failure = failure;
    }

    /**
     * Returns the result of the run, or throws a {@link SimulationFailure}.
     *
     * @param replay formats the line that replays the given faults
     */
    static <R> R run(
            long seed,
            List<FaultAction> faults,
            int shrinkSeconds,
            Function<List<FaultAction>, String> replay,
            Run<R> run) {
        boolean wasQuiet = QuietLogging.setQuiet(true);
        try {
            return run.run(new VirtualTime(seed), faults, null);
        } catch (FailedRun failed) {
            FailureExplainer explainer = new FailureExplainer(seed, run, failed);
            List<FaultAction> left =
                    Shrinker.shrunk(
                            faults,
                            fewer -> explainer.failsAgain(new VirtualTime(seed), fewer, null),
                            shrinkSeconds);
            throw explainer.explain(left, faults.size(), replay.apply(left));
        } finally {
            QuietLogging.setQuiet(wasQuiet);
        }
    }

    private boolean failsAgain(
            VirtualTime time, List<FaultAction> faults, @Nullable RunRecorder recorder) {
        try {
            run.run(time, faults, recorder);
            return false;
        } catch (FailedRun again) {
            boolean same = again.kind().equals(failure.kind());
            if (same) {
                failure = again;
            }
            return same;
        }
    }

    private SimulationFailure explain(List<FaultAction> faults, int drawn, String replay) {
        VirtualTime time = new VirtualTime(seed);
        RunRecorder recorder = new RunRecorder(time);
        boolean reproduced = failsAgain(time, faults, recorder);
        Finding finding = failure.diagnose();
        String symptom =
                Objects.requireNonNullElse(
                        failure.error().getMessage(), failure.error().toString());
        String cause = finding == null ? symptom : finding.text();
        String detection = cause.equals(symptom) ? "" : "\ndetected as: " + symptom;

        List<String> lines = new ArrayList<>();
        lines.add("seed " + seed + ": " + cause);
        lines.add(
                "scheduled faults"
                        + (faults.size() < drawn ? ", shrunk from " + drawn : "")
                        + (faults.isEmpty() ? ": none" : ":"));
        faults.forEach(fault -> lines.add(fault.toString()));
        lines.add("replay: " + replay);
        if (!reproduced) {
            lines.add(
                    "  A trial replay, which the report shows, did not fail in the same"
                            + " way: the run depends on more than its seed.");
        }
        lines.add(recorder.write(seed, replay, cause + detection) + detection);
        lines.add(failure.details());
        Throwable thrown = finding == null ? null : finding.thrown();
        return new SimulationFailure(
                String.join("\n", lines), thrown == null ? failure.error() : thrown);
    }
}
