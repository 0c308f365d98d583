package dev.lockstep.raft.coordination;

import dev.lockstep.raft.InstalledJdks;
import dev.lockstep.raft.coordination.BlockingContract.Callers;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the {@link BlockingContract} in JVMs that see 16 CPUs. With two, JDK 17 does not run
 * asynchronous tasks in the common pool.
 */
class BlockingContractTest {
    private static final List<String> OPTIONS =
            List.of("-XX:ActiveProcessorCount=16", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC");
    private static final List<Callers> ON_ANY_JDK =
            List.of(
                    Callers.PLAIN_THREADS,
                    Callers.FORK_JOIN_POOL,
                    Callers.COMMON_POOL,
                    Callers.PARALLEL_STREAM);

    /** More than the 256 threads that the common pool adds for blocked ones. */
    private static final int MANY_TASKS = 400;

    private static final int FEW_TASKS = 40;

    @TempDir private Path directory;

    @Test
    void callsKeepTheirPromisesOnPlatformThreads() throws Exception {
        run(InstalledJdks.current(), FEW_TASKS, ON_ANY_JDK);
    }

    @Test
    void callsKeepTheirPromisesOnVirtualThreads() throws Exception {
        run(newestJdk(), FEW_TASKS, List.of(Callers.VIRTUAL_THREADS));
    }

    @Test
    @Tag("slow")
    void callsKeepTheirPromisesWhenTheCommonPoolIsFull() throws Exception {
        run(InstalledJdks.current(), MANY_TASKS, List.of(Callers.COMMON_POOL));
    }

    @Test
    @Tag("slow")
    void callsKeepTheirPromisesOnTheNewestJdk() throws Exception {
        run(newestJdk(), MANY_TASKS, List.of(Callers.values()));
    }

    private static Path newestJdk() throws Exception {
        return InstalledJdks.withVirtualThreads(Comparator.naturalOrder());
    }

    private void run(Path jdk, int tasks, List<Callers> callers) throws Exception {
        String[] arguments =
                Stream.concat(Stream.of("" + tasks), callers.stream().map(Callers::name))
                        .toArray(String[]::new);
        InstalledJdks.run(jdk, directory, OPTIONS, BlockingContract.class, arguments);
    }
}
