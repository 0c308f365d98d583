package dev.lockstep.examples.kv.store;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.Payload;
import java.util.List;
import org.junit.jupiter.api.Test;

class UpkeepTest {
    private final KvStore store = new KvStore();

    private static Payload limit(boolean byClient) {
        return new Request.Batch(List.of(new MemoryLimit.Change(byClient, 1 << 20))).toPayload();
    }

    @Test
    void onlyTheServersOwnCommandsAreUpkeep() {
        assertThat(store.isUpkeep(new Request.Tick().toPayload())).isTrue();
        assertThat(store.isUpkeep(limit(false))).isTrue();
        assertThat(store.isUpkeep(limit(true))).isFalse();
    }
}
