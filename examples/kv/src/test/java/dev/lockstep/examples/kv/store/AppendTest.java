package dev.lockstep.examples.kv.store;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.spi.SnapshotSource;
import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.util.List;
import org.junit.jupiter.api.Test;

class AppendTest {
    private static final Key A = Key.of("a");
    private static final Key B = Key.of("b");

    /** Long enough to get spare capacity. */
    private static final String HEAD = "h".repeat(1000);

    private final Keyspace space = new Keyspace();

    @Test
    void allocationDoesNotGrowWithTheValue() {
        ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
        Payload tail = Payload.wrap(new byte[256]);
        List<Write> writes =
                List.of(
                        new Write.Append(A, tail),
                        new Write.Expire(A, 100),
                        new KeyWrite.Rename(A, B, true),
                        new KeyWrite.Rename(B, A, true));
        int calls = KvStore.MAX_VALUE_BYTES / tail.size();
        long before = threads.getCurrentThreadAllocatedBytes();
        for (int i = 0; i < calls; i++) {
            writes.forEach(write -> write.runOn(space));
        }
        long bytesPerCall = (threads.getCurrentThreadAllocatedBytes() - before) / calls;

        assertThat(space.valueOrEmpty(A).size()).isEqualTo(KvStore.MAX_VALUE_BYTES);
        assertThat(bytesPerCall).as("a copy per call averages 512 KiB").isLessThan(8192);
    }

    @Test
    void spareCapacityTakesAtMostAnEighthMoreThanTheEstimate() {
        for (int size = 0; size <= KvStore.MAX_VALUE_BYTES; size++) {
            int capacity = MemoryLimit.capacityFor(size);
            if (capacity < size
                    || MemoryLimit.sizeOfArray(capacity) > MemoryLimit.sizeOfArray(size) * 9 / 8) {
                throw new AssertionError("capacity " + capacity + " for " + size + " bytes");
            }
        }
    }

    @Test
    void copiesGrowIndependently() {
        append(A, HEAD);
        new KeyWrite.Copy(A, B, true).runOn(space);
        append(A, "1");
        append(B, "2");
        append(A, "3");

        assertThat(space.valueOrEmpty(A).asString()).isEqualTo(HEAD + "13");
        assertThat(space.valueOrEmpty(B).asString()).isEqualTo(HEAD + "2");
    }

    @Test
    void rollbackDiscardsTheTailButAReaderKeepsIt() {
        append(A, HEAD);
        space.begin();
        append(A, "1");
        Payload read = space.valueOrEmpty(A);
        space.rollBack();
        append(A, "2");

        assertThat(read.asString()).isEqualTo(HEAD + "1");
        assertThat(space.valueOrEmpty(A).asString()).isEqualTo(HEAD + "2");
    }

    @Test
    void replacedValueOfTheSameLengthIsTheOneThatGrows() {
        append(A, HEAD);
        new StringWrite.SetRange(A, 0, Payload.of("x")).runOn(space);
        append(A, "1");

        assertThat(space.valueOrEmpty(A).asString()).isEqualTo("x" + HEAD.substring(1) + "1");
    }

    @Test
    void snapshotDigestAndMemoryEqualThoseOfASet() throws IOException {
        Fixture appended = new Fixture();
        Fixture set = new Fixture();
        appended.at(1, new Write.Append(A, Payload.of(HEAD)), new Write.Append(A, Payload.of("1")));
        set.at(1, Fixture.set("a", HEAD + "1"));
        assertThat(appended.digest()).isEqualTo(set.digest());
        assertThat(appended.store.memory()).isEqualTo(set.store.memory());

        SnapshotSource snapshot = appended.store.snapshot();
        appended.at(2, new Write.Append(A, Payload.of("2")));
        assertThat(bytesOf(snapshot)).isEqualTo(bytesOf(set.store.snapshot()));
    }

    private void append(Key key, String tail) {
        new Write.Append(key, Payload.of(tail)).runOn(space);
    }

    private static byte[] bytesOf(SnapshotSource snapshot) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        snapshot.writeTo(new DataOutputStream(bytes));
        return bytes.toByteArray();
    }
}
