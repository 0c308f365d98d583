package dev.lockstep.raft.shards;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.NodeId;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Pins what docs/internals/shards-format.md specifies. */
class FormatTest {
    private static final NodeId A = NodeId.of("a");
    private static final String UUID_2 = "0".repeat(31) + "2";
    private static final Layout LAYOUT =
            new Layout(
                    1,
                    new UUID(0, 2),
                    3,
                    List.of(new Layout.Host(A, "z", new UUID(0, 2))),
                    List.of(A),
                    List.of(new Layout.Assignment(List.of(A), A)));
    private static final String LAYOUT_HEX =
            "0000000000000001"
                    + UUID_2
                    + "03"
                    + "0001"
                    + "000161"
                    + "00017a"
                    + UUID_2
                    + "00010000"
                    + "0001"
                    + "00010000"
                    + "0000";
    private static final Report REPORT =
            new Report(
                    0,
                    new UUID(0, 2),
                    4,
                    5,
                    A,
                    List.of(A),
                    List.of(),
                    1,
                    ShardStatus.Reason.COPYING,
                    "x");
    private static final String REPORTS_HEX =
            "0001"
                    + "0000"
                    + UUID_2
                    + "0000000000000004"
                    + "0000000000000005"
                    + "000161"
                    + "0001000161"
                    + "0000"
                    + "0000000000000001"
                    + "02"
                    + "000178";

    @ParameterizedTest
    @CsvSource({
        "'', f52a15e9a9b5e89b, 3",
        "'a', 02c0bdbf481420f8, 16",
        "'account-42', cba64e19043cae63, 11",
        "'grüße', 589df077cefd19f3, 11"
    })
    void keyHashNeverChanges(String key, String hash, int shardOf24) {
        assertThat(HexFormat.of().toHexDigits(KeyHash.of(key.getBytes(StandardCharsets.UTF_8))))
                .isEqualTo(hash);
        assertThat(ShardClient.of(group -> null, "s", 24).shardOf(key)).isEqualTo(shardOf24);
    }

    @Test
    void commands() {
        assertThat(HexFormat.of().formatHex(DirectoryFormat.setLayout(LAYOUT).toByteArray()))
                .isEqualTo("01" + LAYOUT_HEX);
        assertThat(HexFormat.of().formatHex(DirectoryFormat.report(List.of(REPORT)).toByteArray()))
                .isEqualTo("02" + REPORTS_HEX);
    }

    @Test
    void snapshot() throws IOException {
        byte[] bytes = HexFormat.of().parseHex("0101" + LAYOUT_HEX + LAYOUT_HEX + REPORTS_HEX);
        DirectoryState state = new DirectoryState(LAYOUT, LAYOUT, List.of(REPORT));
        ByteArrayOutputStream written = new ByteArrayOutputStream();

        DirectoryFormat.writeState(state, new DataOutputStream(written));

        assertThat(written.toByteArray()).isEqualTo(bytes);
        assertThat(DirectoryFormat.readState(new DataInputStream(new ByteArrayInputStream(bytes))))
                .isEqualTo(state);
    }
}
