package dev.lockstep.raft.core.membership;

import dev.lockstep.raft.core.progress.Progress;
import dev.lockstep.raft.core.progress.ProgressTracker;
import dev.lockstep.raft.model.PromotionWait;
import dev.lockstep.raft.model.ReplicaId;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** A leader's {@link PromotionGate} for each learner. */
public final class Learners {
    private final List<PromotionGate> gates = new ArrayList<>();

    /** Advances the gates, and follows the membership. Called once per heartbeat. */
    void onHeartbeat(
            List<ReplicaId> learners,
            ProgressTracker followers,
            Function<Progress, PromotionGate> newGate) {
        gates.removeIf(gate -> !learners.contains(gate.learner.replica));
        gates.forEach(PromotionGate::onHeartbeat);
        for (ReplicaId learner : learners) {
            Progress follower = followers.of(learner);
            if (follower != null) {
                track(follower, newGate);
            }
        }
    }

    /** Returns a learner's gate, which it creates if necessary. */
    PromotionGate track(Progress learner, Function<Progress, PromotionGate> newGate) {
        PromotionGate gate = gateOf(learner.replica);
        if (gate == null) {
            gate = newGate.apply(learner);
            gates.add(gate);
        }
        return gate;
    }

    boolean isEmpty() {
        return gates.isEmpty();
    }

    private @Nullable PromotionGate gateOf(ReplicaId replica) {
        for (int i = 0; i < gates.size(); i++) {
            if (gates.get(i).learner.replica.equals(replica)) {
                return gates.get(i);
            }
        }
        return null;
    }

    /** Returns why a learner must not be promoted now, or null. */
    @Nullable PromotionWait reasonToWait(ReplicaId learner) {
        PromotionGate gate = gateOf(learner);
        return gate == null ? PromotionWait.CATCHING_UP : gate.reasonToWait();
    }

    /** Returns the same as {@link #reasonToWait}, for a learner that is to be promoted. */
    @Nullable PromotionWait request(ReplicaId learner) {
        tell(learner, PromotionGate::onWanted);
        return reasonToWait(learner);
    }

    /** Returns whether any process of the learner has differed since it last agreed. */
    boolean hasDiffered(ReplicaId learner) {
        PromotionGate gate = gateOf(learner);
        return gate != null && gate.hasDiffered();
    }

    /** Makes the gates that wait for a comparison start one, unless their learners ask for it. */
    public void compareWaiting() {
        gates.stream()
                .filter(gate -> gate.reasonToWait() == PromotionGate.RESTORING_OR_COMPARING)
                .forEach(PromotionGate::onWanted);
    }

    public void onReport(ReplicaId from, long index) {
        gates.forEach(gate -> gate.onReport(from, index));
    }

    public void onAsked(ReplicaId replica, long afterIndex) {
        tell(replica, gate -> gate.onAsked(afterIndex));
    }

    public void onHeartbeatReply(ReplicaId replica) {
        tell(replica, PromotionGate::onHeartbeatReply);
    }

    public void onConnected(ReplicaId replica) {
        tell(replica, PromotionGate::onConnected);
    }

    private void tell(ReplicaId replica, Consumer<PromotionGate> event) {
        PromotionGate gate = gateOf(replica);
        if (gate != null) {
            event.accept(gate);
        }
    }
}
