package dev.lockstep.raft.testkit.diagnosis;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/**
 * Reduces a failing run's faults by delta debugging: it omits large ranges first, then smaller
 * ones, then single faults. Omitting a fault changes the rest of the run, so the result fails in
 * the same way but is not necessarily minimal.
 */
public final class Shrinker<F> {
    private final Predicate<List<F>> stillFails;
    private final long deadlineNanos;
    private List<F> left;

    private Shrinker(List<F> faults, Predicate<List<F>> stillFails, int seconds) {
        this.left = faults;
        this.stillFails = stillFails;
        this.deadlineNanos = System.nanoTime() + seconds * 1_000_000_000L;
    }

    /** Shrinks for about the given time at most, and returns the last list that still failed. */
    public static <F> List<F> shrunk(List<F> faults, Predicate<List<F>> stillFails, int seconds) {
        Shrinker<F> shrinker = new Shrinker<>(faults, stillFails, seconds);
        shrinker.shrink();
        return shrinker.left;
    }

    private void shrink() {
        int part = left.size();
        while (part > 0 && hasTime()) {
            boolean shorter = false;
            for (int from = 0; from < left.size() && hasTime(); ) {
                List<F> rest = new ArrayList<>(left.subList(0, from));
                rest.addAll(left.subList(Math.min(from + part, left.size()), left.size()));
                if (stillFails.test(rest)) {
                    left = rest;
                    shorter = true;
                } else {
                    from += part;
                }
            }
            if (!shorter || part > left.size()) {
                part = Math.min(part / 2, left.size());
            }
        }
    }

    private boolean hasTime() {
        return System.nanoTime() - deadlineNanos < 0;
    }
}
