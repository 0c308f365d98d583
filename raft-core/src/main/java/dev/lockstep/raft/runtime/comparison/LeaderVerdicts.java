package dev.lockstep.raft.runtime.comparison;

import dev.lockstep.raft.core.CoreStatus;
import dev.lockstep.raft.core.event.Event;
import dev.lockstep.raft.message.Standing;
import dev.lockstep.raft.model.Membership;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.runtime.admin.AdminOwner;
import dev.lockstep.raft.runtime.apply.StateHashing;
import dev.lockstep.raft.runtime.peer.PeerRequest;
import dev.lockstep.raft.runtime.turn.CoreDriver;
import org.jspecify.annotations.Nullable;

/**
 * The leader's side of the opening comparisons. Confined to the core loop.
 *
 * @param hashing null unless the state machine has a hasher
 */
public record LeaderVerdicts(CoreDriver driver, AdminOwner peers, @Nullable StateHashing hashing) {
    /** Makes the other full members ask for their standing again, because replicas differ. */
    public void recheckOthers(Membership members) {
        for (ReplicaId member : members.replicas()) {
            if (!member.isWitness() && !member.equals(driver.core().self())) {
                peers.sendSoon(member, new PeerRequest.Recheck(peers.nextId()).toMessage());
            }
        }
    }

    /** Returns a replica's standing with this leader, and starts the comparison that it needs. */
    public Standing standingOf(ReplicaId replica, PeerRequest.Comparison request) {
        CoreStatus core = driver.core();
        Standing standing = driver.core().controls().requestStanding(replica, request.afterIndex());
        if (standing == Standing.PENDING) {
            long lastIndex = core.lastIndex();
            compareAfter(request.afterIndex());
            // Retries would displace the comparison for which a fast learner waits.
            boolean isEarly =
                    hashing != null
                            && hashing.isRunning()
                            && core.promotionWaits().containsKey(replica.node());
            if (request.retry() && !isEarly && core.lastIndex() == lastIndex) {
                compareAfter(Long.MAX_VALUE);
            }
        } else if (standing == Standing.DIFFERS && request.retry()) { // its hash may work now
            compareAfter(Long.MAX_VALUE);
        }
        return standing;
    }

    private void compareAfter(long index) {
        driver.step(new Event.CompareUrgently(index, hashing != null && hashing.mayHaveParts()));
    }
}
