package dev.lockstep.raft.coordination;

import dev.lockstep.raft.coordination.inspect.LockInfo;
import dev.lockstep.raft.coordination.inspect.Participant;
import dev.lockstep.raft.coordination.state.lease.PermitTable;
import dev.lockstep.raft.coordination.state.lease.RevocationNotice;
import dev.lockstep.raft.coordination.state.structure.Wire;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.GroupClient;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Finds the acquisition that has a token, and sends its client a {@link RevocationNotice}. */
final class LockRevocation {
    private final GroupClient group;
    private final long token;

    LockRevocation(GroupClient group, long token) {
        this.group = group;
        this.token = token;
    }

    /** Completes with whether the token held the lock. */
    CompletableFuture<Boolean> revoke(LockInfo lock) {
        for (Participant holder : lock.holders()) {
            if (holder.token() == token) {
                long lease = holder.leaseId();
                return group.read(PermitTable.grants(lease))
                        .thenCompose(
                                grants ->
                                        notifyHolder(lease, Wire.decode(grants, Wire::readLongs)));
            }
        }
        if (lock.holderCount() > lock.holders().size()) {
            throw new NotDone(
                    NotDone.Reason.REFUSED,
                    "token "
                            + token
                            + " is not among the oldest "
                            + lock.holders().size()
                            + " holders; nothing was done. Revoke those first, or its lease");
        }
        return CompletableFuture.completedFuture(false);
    }

    private CompletableFuture<Boolean> notifyHolder(long lease, List<Long> grants) {
        for (int i = 0; i < grants.size(); i += 2) {
            if (grants.get(i + 1) == token) {
                return send(new RevocationNotice(lease, grants.get(i)));
            }
        }
        return CompletableFuture.completedFuture(false);
    }

    private CompletableFuture<Boolean> send(RevocationNotice notice) {
        CompletableFuture<Payload> sent = CompletableFuture.completedFuture(Payload.EMPTY);
        for (Payload command : notice.commands()) {
            sent = sent.thenCompose(previous -> group.propose(command)).thenApply(Wire::body);
        }
        return sent.thenApply(last -> true);
    }
}
