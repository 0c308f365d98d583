package dev.lockstep.raft.storage.index;

import static dev.lockstep.raft.storage.Samples.replica;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.LogPosition;
import org.junit.jupiter.api.Test;

class ReplicasTest {
    private final Replicas replicas = new Replicas();

    private ReplicaLog add(String name) {
        ReplicaLog log =
                new ReplicaLog(
                        GroupId.of(name),
                        replica("n1", 1),
                        new EntryIndex(LogPosition.ZERO, replicas.live()));
        replicas.add(log);
        return log;
    }

    private void assertAppendsGoTo(ReplicaLog log) {
        assertThat(replicas.getForAppend(log.group())).isSameAs(log);
    }

    @Test
    void appendFindsTheReplicaThatReplacedAnother() {
        assertAppendsGoTo(add("a"));
        assertAppendsGoTo(add("a"));
    }

    @Test
    void appendDoesNotFindARemovedReplica() {
        ReplicaLog first = add("a");
        ReplicaLog second = add("b");
        assertAppendsGoTo(first);
        assertAppendsGoTo(second);

        replicas.remove(first);
        replicas.removed(second.key());

        assertThatIllegalArgumentException().isThrownBy(() -> replicas.getForAppend(first.group()));
        assertThatIllegalArgumentException()
                .isThrownBy(() -> replicas.getForAppend(second.group()));
    }

    @Test
    void appendDistinguishesNamesWithTheSameHash() {
        assertThat("an".hashCode()).isEqualTo("c0".hashCode());
        ReplicaLog first = add("an");
        assertAppendsGoTo(first);
        assertAppendsGoTo(add("c0"));
        assertAppendsGoTo(first);
    }
}
