package dev.lockstep.raft.transport.netty.format;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.CodedOutputStream;
import java.io.IOException;
import java.util.Arrays;
import org.junit.jupiter.api.Test;

class FieldWriterTest {
    @Test
    void varintsOfEveryLengthEqualProtobufsAtTheEndOfTheArray() throws IOException {
        FieldWriter out = new FieldWriter();
        for (int bits = 0; bits < Long.SIZE; bits++) {
            long lowest = 1L << bits;
            long mixed = lowest | (0x5A3C96E1B4D2780FL & (lowest - 1));
            for (long value : new long[] {lowest, mixed, lowest | (lowest - 1)}) {
                byte[] expected = new byte[CodedOutputStream.computeUInt64Size(16, value)];
                CodedOutputStream.newInstance(expected).writeUInt64(16, value);

                out.stageAt(FieldWriter.STAGED_BYTES);
                out.varint(16, value);

                assertThat(
                                Arrays.copyOfRange(
                                        out.staged(), FieldWriter.STAGED_BYTES, (int) out.end()))
                        .as("the encoding of %d", value)
                        .isEqualTo(expected);
            }
        }
    }
}
