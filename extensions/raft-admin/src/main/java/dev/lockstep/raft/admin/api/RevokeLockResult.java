package dev.lockstep.raft.admin.api;

/**
 * A revoked lock.
 *
 * @param group the group's name
 * @param kind the lock's kind, as in {@link LockPage.Lock}
 * @param holder the holder just before the revocation
 * @param released whether the holder has given it up within about 4 s; otherwise the request stays
 *     in force
 */
public record RevokeLockResult(
        String group, String kind, LockPage.Participant holder, boolean released) {}
