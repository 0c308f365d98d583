package dev.lockstep.raft.harness.coordination;

import dev.lockstep.raft.harness.history.Call;
import dev.lockstep.raft.harness.workload.Scenario;
import java.util.List;

/**
 * Checks that leases are lost only through faults.
 *
 * <p>A lease that was valid a whole TTL after a fault must have been renewed since, so that fault
 * cannot explain its loss. The same holds for a pause of the client itself, and for a period in
 * which the machine starved the run.
 */
final class LeaseCheck {
    /** A call that starts when a lease was last seen valid and ends when it was seen lost. */
    static final String LOSS = "lose-lease";

    static final String PAUSE = "pause";
    static final String OVERLOAD = "overload";

    /** A sample of the {@link StarvationProbe}. */
    static final String PROBE = "probe-machine";

    private LeaseCheck() {}

    /** Reports unexplained losses to the verdict, and returns a summary. */
    static String check(ScenarioVerdict verdict) {
        List<Call> faults = verdict.successful(Scenario.FAULT);
        List<Call> pauses = verdict.successful(PAUSE);
        List<Call> losses = verdict.successful(LOSS);
        List<Call> starved = verdict.failed(PROBE);
        int excused = 0;
        for (Call loss : losses) {
            if (nearFault(loss, faults) || nearOwnPause(loss, pauses)) {
                continue;
            }
            if (nearStarvation(loss, starved)) {
                excused++;
            } else {
                verdict.violated("a lease was lost in a period without faults", loss);
            }
        }
        long overloads =
                verdict.successful(OVERLOAD).stream()
                        .filter(overload -> !nearFault(overload, faults))
                        .filter(overload -> !nearStarvation(overload, starved))
                        .count();
        long starvedNanos =
                starved.stream().mapToLong(call -> call.endNanos() - call.startNanos()).sum();
        return (losses.size() - excused)
                + " leases lost to faults and pauses, "
                + excused
                + " in "
                + starvedNanos / 1_000_000_000
                + " s on a starved machine, none in "
                + overloads
                + " overloads without faults";
    }

    private static boolean nearFault(Call call, List<Call> faults) {
        boolean faulty = false;
        for (Call change : faults) {
            if (change.startNanos() > call.endNanos()) {
                break;
            }
            faulty = Boolean.parseBoolean(change.response().value()) || canAffect(change, call);
        }
        return faulty;
    }

    private static boolean nearStarvation(Call call, List<Call> starved) {
        return starved.stream().anyMatch(period -> canAffect(period, call));
    }

    private static boolean nearOwnPause(Call loss, List<Call> pauses) {
        return pauses.stream()
                .anyMatch(pause -> pause.client() == loss.client() && canAffect(pause, loss));
    }

    private static boolean canAffect(Call cause, Call call) {
        return cause.startNanos() <= call.endNanos()
                && call.startNanos() <= cause.endNanos() + LockScenario.LEASE_TTL.toNanos();
    }
}
