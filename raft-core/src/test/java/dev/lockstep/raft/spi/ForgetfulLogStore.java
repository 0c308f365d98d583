package dev.lockstep.raft.spi;

import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.Payload;
import java.util.OptionalLong;

/** A store for tests that keeps no record beside its log. */
public interface ForgetfulLogStore extends LogStore {
    @Override
    default PeerBoots peerBoots() {
        return PeerBoots.NONE;
    }

    @Override
    default void recordFault(GroupId group, Fault fault) {}

    @Override
    default Fault recordedFault(GroupId group) {
        return null;
    }

    @Override
    default void recordDifference(GroupId group, OptionalLong scheme) {}

    @Override
    default OptionalLong recordedDifference(GroupId group) {
        return OptionalLong.empty();
    }

    @Override
    default void recordHash(GroupId group, Payload record) {}

    @Override
    default Payload recordedHash(GroupId group) {
        return Payload.EMPTY;
    }
}
