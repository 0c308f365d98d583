package dev.lockstep.raft.transport.netty.format;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import com.google.protobuf.CodedOutputStream;
import java.io.IOException;
import java.util.Arrays;
import java.util.Random;
import org.junit.jupiter.api.Test;

class FrameInputTest {
    @Test
    void varintsOfEveryLengthIgnoreTheBytesAfterTheFrame() throws IOException {
        Random random = new Random(1);
        for (int i = 0; i < 2000; i++) {
            long value = random.nextLong() >>> (i % Long.SIZE);
            int size = CodedOutputStream.computeUInt64SizeNoTag(value);
            FrameInput in = FrameInput.reusable(size + random.nextInt(10));
            Arrays.fill(in.array(), (byte) random.nextInt());
            CodedOutputStream.newInstance(in.array()).writeUInt64NoTag(value);
            in.reset(size);
            assertThat(in.readVarint()).isEqualTo(value);
            assertThat(in.isAtEnd()).isTrue();
            in.reset(size - 1);
            assertThatIOException().isThrownBy(in::readVarint);
        }
    }
}
