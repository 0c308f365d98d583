package dev.lockstep.raft.testkit.workload;

import dev.lockstep.raft.testkit.check.Operation;
import dev.lockstep.raft.testkit.engine.SimulationError;
import dev.lockstep.raft.testkit.host.SimulatedMachine;
import dev.lockstep.raft.testkit.sim.SeededRandom;
import java.util.ArrayList;
import java.util.List;

/**
 * Checks liveness by sending a write and a read through each given machine. A witness gets only the
 * write, which it forwards.
 */
public final class LivenessProbe<I, O> {
    private static final long PAUSE_NANOS = 50_000_000;
    private static final int DRAWS = 1_000;

    private final Workload<I, O> workload;
    private final SeededRandom random;
    private final boolean again;
    private final List<String> open = new ArrayList<>();

    private LivenessProbe(Workload<I, O> workload, boolean again) {
        this.workload = workload;
        this.again = again;
        this.random = workload.cluster().time().random().fork("probe " + again);
    }

    /** Starts a probe that fails the run if any operation fails. */
    public static <I, O> LivenessProbe<I, O> once(
            Workload<I, O> workload, List<SimulatedMachine> machines) {
        return new LivenessProbe<>(workload, false).on(machines);
    }

    /** Starts a probe that retries failed operations. */
    public static <I, O> LivenessProbe<I, O> untilDone(
            Workload<I, O> workload, List<SimulatedMachine> machines) {
        return new LivenessProbe<>(workload, true).on(machines);
    }

    private LivenessProbe<I, O> on(List<SimulatedMachine> machines) {
        for (SimulatedMachine machine : machines) {
            ask(machine, drawn(false));
            if (!machine.isWitness()) {
                ask(machine, drawn(true));
            }
        }
        return this;
    }

    public boolean answered() {
        return open.isEmpty();
    }

    public List<String> unanswered() {
        return open;
    }

    /** Draws a read or a write, or any operation if the application has none of that kind. */
    private I drawn(boolean read) {
        I input = workload.application().draw(random);
        for (int i = 0; i < DRAWS && workload.application().isRead(input) != read; i++) {
            input = workload.application().draw(random);
        }
        return input;
    }

    private void ask(SimulatedMachine machine, I input) {
        String what = "'" + input + "' on " + machine.node();
        open.add(what);
        attempt(machine, input, what);
    }

    private void attempt(SimulatedMachine machine, I input, String what) {
        if (machine.isResponsive()) {
            new ClientOperation<>(workload, machine, workload.nextClient(), input)
                    .then((attempt, outcome) -> ended(machine, input, what, outcome))
                    .begin();
        } else {
            later(machine, input, what);
        }
    }

    private void ended(SimulatedMachine machine, I input, String what, Operation.Outcome outcome) {
        if (outcome == Operation.Outcome.OK) {
            open.remove(what);
        } else if (again) {
            later(machine, input, what);
        } else {
            workload.cluster()
                    .time()
                    .fail(
                            new SimulationError(
                                    "all faults are healed, but " + what + " ended as " + outcome));
        }
    }

    private void later(SimulatedMachine machine, I input, String what) {
        workload.cluster().time().after(PAUSE_NANOS, "probe", () -> attempt(machine, input, what));
    }
}
