package dev.lockstep.raft.storage.io;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class MountTableTest {
    private static final String TABLE =
            """
            /dev/vda /var/lib/kv ext4 rw,errors=remount-ro 0 0
            /dev/vda / ext4 ro,relatime 0 0
            /dev/vdb /my\\040disk xfs ro 0 0
            /dev/vdc /my\\040disk xfs rw 0 0
            """;

    @Test
    void innermostAndLastMountDecides() {
        assertThat(MountTable.isReadOnly("/var/lib/kv", TABLE)).isFalse();
        assertThat(MountTable.isReadOnly("/var/lib/kv/log", TABLE)).isFalse();
        assertThat(MountTable.isReadOnly("/var/lib/kv2", TABLE)).isTrue();
        assertThat(MountTable.isReadOnly("/my disk/log", TABLE)).isFalse();
    }
}
