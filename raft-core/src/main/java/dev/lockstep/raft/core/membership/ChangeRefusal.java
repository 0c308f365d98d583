package dev.lockstep.raft.core.membership;

/**
 * The refusal of a membership change on which its requester acts. A refusal travels only as text,
 * so this phrase is part of the wire format.
 */
public final class ChangeRefusal {
    /** Ends a refusal after the name of the replica, which may then stop asking to join. */
    public static final String ALREADY_MEMBER = " is already a member";

    private ChangeRefusal() {}
}
