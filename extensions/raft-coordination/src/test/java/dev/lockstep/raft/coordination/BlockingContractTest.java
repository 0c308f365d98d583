package dev.lockstep.raft.coordination;

import dev.lockstep.raft.SeparateJvm;
import dev.lockstep.raft.coordination.BlockingContract.Callers;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the {@link BlockingContract} in JVMs that see 16 CPUs, and so have a wide common pool. */
class BlockingContractTest {
    private static final List<String> OPTIONS =
            List.of("-XX:ActiveProcessorCount=16", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC");

    /** More than the 256 threads that the common pool adds for blocked ones. */
    private static final int MANY_TASKS = 400;

    private static final int FEW_TASKS = 40;

    @TempDir private Path directory;

    @Test
    void callsKeepTheirPromisesOnEveryKindOfThread() throws Exception {
        run(FEW_TASKS);
    }

    @Test
    @Tag("slow")
    void callsKeepTheirPromisesWhenTheCommonPoolIsFull() throws Exception {
        run(MANY_TASKS);
    }

    private void run(int tasks) throws Exception {
        String[] arguments =
                Stream.concat(Stream.of("" + tasks), Stream.of(Callers.values()).map(Callers::name))
                        .toArray(String[]::new);
        SeparateJvm.run(directory, OPTIONS, BlockingContract.class, arguments);
    }
}
