package dev.lockstep.raft.runtime.plugin;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.ClusterId;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.spi.HostIdentity;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;

class RememberedBootsTest {
    private final RememberedBoots boots = new RememberedBoots();

    private static HostIdentity firstBoot(int directory, long nonce) {
        return new HostIdentity(
                new ClusterId("c"), NodeId.of("n2"), new UUID(1, directory), 1, nonce);
    }

    private Fault meet(HostIdentity peer) {
        AtomicReference<Fault> verdict = new AtomicReference<>();
        boots.meet(peer, verdict::set);
        return verdict.get();
    }

    @Test
    void copiesAreRefusedAndTheOriginalContinues() {
        HostIdentity first = firstBoot(1, 1);
        HostIdentity second = first.next(2);
        assertThat(meet(second)).isNull();
        assertThat(meet(firstBoot(2, 1))).as("another directory").isNull();

        assertThat(meet(first).code()).isEqualTo(Fault.Code.LOG_REVERTED);
        assertThat(meet(first.next(7)).code()).isEqualTo(Fault.Code.WRONG_PEER);
        assertThat(meet(second)).isNull();
        assertThat(meet(second.next(3))).isNull();
    }

    @Test
    void storeThatDoesNotCountItsBootsMayRestart() {
        assertThat(meet(firstBoot(1, 1))).isNull();
        assertThat(meet(firstBoot(1, 2))).isNull();
    }
}
