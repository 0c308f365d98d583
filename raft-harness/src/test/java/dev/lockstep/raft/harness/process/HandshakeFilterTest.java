package dev.lockstep.raft.harness.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.util.HexFormat;
import org.junit.jupiter.api.Test;

/** The expected frames are those in the transport's {@code wire-v1.txt}. */
class HandshakeFilterTest {
    private static final String MAGIC = "4c4f434b53544550";
    private static final String FIELDS =
            "080110011a270a0464656d6f12026e311944443333222211112188887777"
                    + "66665555280331bc0a00000000000022026e3229770000000000000030d00f";
    private static final String ADDRESS = "3a170a026e31120e6e312e6578616d706c652e6f726718d936";

    private static String filtered(String hex) throws IOException {
        byte[] request = HexFormat.of().parseHex(hex);
        return HexFormat.of()
                .formatHex(new HandshakeFilter().request(new ByteArrayInputStream(request)));
    }

    @Test
    void checksumIsRecomputedWithoutTheAddress() throws IOException {
        assertThat(filtered(MAGIC + "0000005d0a56" + FIELDS + ADDRESS + "4d12081a50"))
                .isEqualTo(MAGIC + "000000440a3d" + FIELDS + "4d465fd514");
    }

    @Test
    void helloWithoutAChecksumGetsNone() throws IOException {
        assertThat(filtered(MAGIC + "000000580a56" + FIELDS + ADDRESS))
                .isEqualTo(MAGIC + "0000003f0a3d" + FIELDS);
    }
}
