package dev.lockstep.raft.core.autopilot;

/** Counts the consecutive samples in which one node has been in its current condition. */
final class MemberHistory {
    /** The consecutive samples that it takes to report or act on any condition. */
    static final int MIN_SAMPLES = 3;

    MemberSample last;
    long silent;
    long keptUp;

    /** The samples in which the member was silent and the same newcomer was on its node. */
    long displaced;

    boolean reachable = true;
    private long responded;

    MemberHistory(MemberSample first) {
        last = first;
    }

    /**
     * Adds a sample and returns whether {@link #reachable} has changed.
     *
     * @param reliable false if the leader itself may be the cause of the member's silence
     */
    boolean add(MemberSample sample, boolean reliable) {
        if (!sample.member().equals(last.member())) {
            silent = 0;
            keptUp = 0;
        }
        int step = reliable ? 1 : 0;
        boolean sameNewcomer =
                sample.newcomer() != null && sample.newcomer().equals(last.newcomer());
        silent = sample.responded() ? 0 : silent + step;
        responded = sample.responded() ? responded + step : 0;
        keptUp = sample.keptUp() ? keptUp + step : 0;
        displaced = sameNewcomer && !sample.responded() ? displaced + step : 0;
        last = sample;
        boolean changed = (reachable ? silent : responded) >= MIN_SAMPLES;
        reachable ^= changed;
        return changed;
    }
}
