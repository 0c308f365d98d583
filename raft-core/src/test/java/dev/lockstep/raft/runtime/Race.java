package dev.lockstep.raft.runtime;

import static org.junit.jupiter.api.Assertions.assertTrue;

import org.jetbrains.lincheck.datastructures.ModelCheckingOptions;
import org.jetbrains.lincheck.datastructures.Operation;
import org.jetbrains.lincheck.datastructures.Validate;

/**
 * Two actions that Lincheck runs on two threads under many schedules, each on a new instance. A
 * subclass must be public and deterministic.
 *
 * <p>Lincheck's agent rewrites loaded classes, including the JDK's. Name the test {@code *RaceIT},
 * so that it shares no JVM with the unit tests.
 */
public abstract class Race {
    /** Each mutant of these tests fails within 50 schedules. */
    private static final int SCHEDULES = 300;

    private boolean firstReturned;
    private boolean secondReturned;

    protected abstract void first();

    protected abstract void second();

    /** Asserts the outcome, after both actions have returned. */
    protected abstract void check();

    @Operation(runOnce = true)
    public final void runFirst() {
        first();
        firstReturned = true;
    }

    @Operation(runOnce = true)
    public final void runSecond() {
        second();
        secondReturned = true;
    }

    @Validate
    public final void validate() {
        // Lincheck accepts an exception as a result if a sequential run throws it too.
        assertTrue(firstReturned && secondReturned, "an action threw an exception");
        check();
    }

    /** Fails with the trace of a schedule that throws, deadlocks or violates {@link #check}. */
    public static void explore(Class<? extends Race> race) {
        new ModelCheckingOptions()
                .threads(2)
                .actorsPerThread(1)
                .actorsBefore(0)
                .actorsAfter(0)
                .minimizeFailedScenario(false)
                // By default, a short loop counts as spinning. The forced switch hides races.
                .loopBound(2000)
                .loopIterationsBeforeThreadSwitch(1000)
                // The first schedule also rewrites classes, which is slow on a loaded machine.
                .invocationTimeout$lincheck(300_000)
                .iterations(1)
                .invocationsPerIteration(SCHEDULES)
                .check(race);
    }
}
