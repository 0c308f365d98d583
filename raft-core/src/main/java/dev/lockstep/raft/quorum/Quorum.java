package dev.lockstep.raft.quorum;

import dev.lockstep.raft.model.Membership;
import dev.lockstep.raft.model.ReplicaId;
import java.util.Arrays;
import java.util.List;
import java.util.function.ToLongFunction;

/**
 * Computes quorum values. A joint membership needs a majority of both voter sets (§4.3); learners
 * never count.
 */
public final class Quorum {
    private Quorum() {}

    /**
     * Returns the greatest value that a quorum has reached, such as a match index, heartbeat round
     * or response time.
     *
     * @param reached the value of one voter; called for voters only
     */
    public static long reached(Membership membership, ToLongFunction<ReplicaId> reached) {
        long incoming = byMajority(membership.voters(), reached);
        return membership.isJoint()
                ? Math.min(incoming, byMajority(membership.outgoing(), reached))
                : incoming;
    }

    private static long byMajority(List<ReplicaId> voters, ToLongFunction<ReplicaId> reached) {
        int count = voters.size();
        int majority = count / 2 + 1;
        if (count <= 3) { // the usual sizes need no array
            long a = reached.applyAsLong(voters.get(0));
            long b = count > 1 ? reached.applyAsLong(voters.get(1)) : Long.MIN_VALUE;
            long c = count > 2 ? reached.applyAsLong(voters.get(2)) : Long.MIN_VALUE;
            long high = Math.max(a, b);
            return majority == 1 ? Math.max(high, c) : Math.max(Math.min(a, b), Math.min(high, c));
        }
        long[] values = new long[count];
        for (int i = 0; i < count; i++) {
            values[i] = reached.applyAsLong(voters.get(i));
        }
        Arrays.sort(values);
        // The values from this index on belong to the smallest majority, n/2 + 1 voters.
        return values[count - majority];
    }
}
