package dev.lockstep.raft.transport.netty.platform;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class NoncesTest {
    @Test
    @SuppressWarnings("DistinctVarargsChecker") // each call returns a new value
    void valuesRepeatNeitherInOneGeneratorNorInAnother() {
        assertThat(LongStream.concat(draw(), draw()).toArray()).doesNotHaveDuplicates();
    }

    @Test
    void everyBitVaries() {
        assertThat(draw().reduce(0, (all, next) -> all | next)).isEqualTo(-1);
        assertThat(draw().reduce(-1, (all, next) -> all & next)).isZero();
    }

    private static LongStream draw() {
        return LongStream.generate(new Nonces()::next).limit(200);
    }
}
