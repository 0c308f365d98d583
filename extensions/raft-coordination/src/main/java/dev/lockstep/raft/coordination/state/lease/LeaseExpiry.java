package dev.lockstep.raft.coordination.state.lease;

import java.util.List;

/**
 * A lease that has expired.
 *
 * @param term the term of the command that ended it
 * @param logTimeMillis the time of that command
 * @param client the name of its client, or the empty string
 * @param freed the locks, permits and leaderships that it held
 */
public record LeaseExpiry(
        long term,
        long logTimeMillis,
        LeaseTable.Row lease,
        String client,
        List<PermitRequest> freed) {}
