package dev.lockstep.raft.model;

/** Why a leader would not give a learner a vote now. */
public enum PromotionWait {
    /** The learner lacks entries, or does not respond. */
    CATCHING_UP("has not caught up with the log"),

    /** The learner has the log, and its state is being restored or compared. */
    COMPARING("is restoring, or waits for its state to be compared with the voters'"),

    /** The learner's state differs from the voters'. Waiting does not end this. */
    DIFFERS(
            "has a state that differs from the voters', and gets no vote. Keep the present voters."
                    + " If its host runs a new release, roll that back, and then reset or remove the"
                    + " replica");

    private final String description;

    PromotionWait(String description) {
        this.description = description;
    }

    /** Returns an explanation for operators, which follows the name of the learner. */
    public String description() {
        return description;
    }
}
