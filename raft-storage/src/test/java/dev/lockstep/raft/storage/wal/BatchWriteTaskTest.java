package dev.lockstep.raft.storage.wal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.storage.disk.Disk;
import dev.lockstep.raft.storage.format.Blocks;
import dev.lockstep.raft.storage.segment.Segment;
import dev.lockstep.raft.storage.segment.SegmentHeader;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Queue;
import java.util.UUID;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(20)
class BatchWriteTaskTest {
    private final List<String> written = Collections.synchronizedList(new ArrayList<>());
    private final Queue<Runnable> handedOver = new ArrayDeque<>();
    private final CountDownLatch begun = new CountDownLatch(1);
    private final CountDownLatch mayEnd = new CountDownLatch(1);
    private boolean fails;
    private boolean takesLong;

    private final class Written implements Disk.File {
        @Override
        public String name() {
            return "wal";
        }

        @Override
        public long size() {
            return 0;
        }

        @Override
        public int read(ByteBuffer target, long position) {
            return 0;
        }

        @Override
        public void close() {}

        @Override
        public void write(ByteBuffer source, long position) {
            written.add("write " + position / Blocks.BYTES);
        }

        @Override
        public void sync() throws IOException {
            if (takesLong) {
                begun.countDown();
                try {
                    mayEnd.await();
                } catch (InterruptedException e) {
                    throw new IOException(e);
                }
            }
            if (fails) {
                throw new IOException("Input/output error");
            }
            written.add("sync");
        }
    }

    private BatchWriteTask flight(int block) {
        Segment segment = new Segment(new SegmentHeader(3, 7, 100, new UUID(1, 2)), new Written());
        return new BatchWriteTask(
                new SealedBatch(ByteBuffer.allocate(Blocks.BYTES), segment, block));
    }

    @Test
    void nextBatchIsWrittenOnTheSameThread() throws IOException {
        BatchWriteTask first = flight(1);
        BatchWriteTask second = flight(2);
        first.handOver(null, handedOver::add);
        second.handOver(first, handedOver::add);
        assertThat(handedOver).hasSize(1);
        handedOver.remove().run();
        assertThat(written).containsExactly("write 1", "sync", "write 2", "sync");
        first.awaitDurable();
        second.awaitDurable();
        assertThat(written).hasSize(4);
        BatchWriteTask third = flight(3);
        third.handOver(second, handedOver::add);
        assertThat(handedOver).as("nobody is at work any more").hasSize(1);
    }

    /** It would prove that the one before is durable. */
    @Test
    void nothingIsWrittenAfterAFailedBatch() {
        BatchWriteTask first = flight(1);
        BatchWriteTask second = flight(2);
        fails = true;
        first.handOver(null, handedOver::add);
        second.handOver(first, handedOver::add);
        handedOver.remove().run();
        assertThat(written).containsExactly("write 1");
        assertThatThrownBy(first::awaitDurable).hasMessage("Input/output error");
        assertThat(handedOver).isEmpty();
    }

    @Test
    void logThreadWritesTheBatchIfNoOtherThreadTakesIt() throws IOException {
        BatchWriteTask first = flight(1);
        BatchWriteTask second = flight(2);
        first.handOver(null, work -> false);
        second.handOver(first, handedOver::add);
        first.awaitDurable();
        assertThat(written).containsExactly("write 1", "sync");
        second.awaitDurable();
        assertThat(written).containsExactly("write 1", "sync", "write 2", "sync");
    }

    @Test
    void abandonedBatchIsNeverWritten() {
        BatchWriteTask flight = flight(1);
        flight.handOver(null, handedOver::add);
        flight.cancel();
        handedOver.remove().run();
        assertThat(written).isEmpty();
    }

    /** Else the next owner of the directory could see it change. */
    @Test
    void cancelWaitsForTheWriteInFlight() throws InterruptedException {
        BatchWriteTask flight = flight(1);
        takesLong = true;
        Thread writer = new Thread(flight);
        writer.start();
        begun.await();
        Thread closer =
                new Thread(
                        () -> {
                            flight.cancel();
                            written.add("given up");
                        });
        closer.start();
        while (closer.getState() != Thread.State.WAITING) {
            Thread.onSpinWait();
        }
        mayEnd.countDown();
        writer.join();
        closer.join();
        assertThat(written).containsExactly("write 1", "sync", "given up");
    }
}
