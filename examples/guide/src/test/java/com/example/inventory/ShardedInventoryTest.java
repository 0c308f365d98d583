package com.example.inventory;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.testkit.cluster.HeldPorts;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ShardedInventoryTest {
    @Test
    void runsOnOneHostAndKeepsItsData(@TempDir Path data) throws IOException {
        try (HeldPorts ports = new HeldPorts()) {
            String peers = ports.next("n1");
            ports.letHostsListen();

            assertThat(ShardedInventory.run("n1", peers, "127.0.0.1:0", data)).isEqualTo(5);
            assertThat(ShardedInventory.run("n1", peers, "127.0.0.1:0", data)).isEqualTo(10);
        }
    }
}
