package dev.lockstep.raft.core.membership;

/**
 * The refusals of a membership change on which its requester acts. A refusal travels only as text,
 * so these sentences are part of the wire format.
 */
public enum ChangeRefusal {
    /** The change may be repeated without the wait for a restore or a comparison. */
    RESTORING_OR_COMPARING(" waits for its state to be compared with the voters'"),
    /** A replica that asks to join may stop asking. */
    ALREADY_MEMBER(" is already a member"),
    OTHER("");

    /** Follows the name of the replica. */
    final String text;

    ChangeRefusal(String text) {
        this.text = text;
    }

    /** Classifies a leader's refusal, or an error message that ends with one. */
    public static ChangeRefusal of(String refusal) {
        if (refusal.contains(RESTORING_OR_COMPARING.text)) {
            return RESTORING_OR_COMPARING;
        }
        return refusal.endsWith(ALREADY_MEMBER.text) ? ALREADY_MEMBER : OTHER;
    }
}
