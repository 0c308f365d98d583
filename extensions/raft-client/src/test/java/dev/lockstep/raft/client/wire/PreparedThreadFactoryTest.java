package dev.lockstep.raft.client.wire;

import static java.util.concurrent.TimeUnit.MINUTES;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.FutureTask;
import java.util.concurrent.ThreadFactory;
import org.junit.jupiter.api.Test;

class PreparedThreadFactoryTest {
    @Test
    void eachThreadRunsItsOwnTask() throws Exception {
        ThreadFactory factory = new PreparedThreadFactory(Thread::new);
        List<String> ran = new ArrayList<>();

        for (Thread thread :
                List.of(
                        factory.newThread(() -> ran.add("prepared")),
                        factory.newThread(() -> ran.add("replacement")))) {
            thread.start();
            thread.join();
        }

        assertThat(ran).containsExactly("prepared", "replacement");
    }

    @Test
    @SuppressWarnings("removal") // An application on Java 17 can destroy a group.
    void threadStartsAfterTheBuildersGroupWasDestroyed() throws Exception {
        ThreadGroup group = new ThreadGroup("start-up");
        FutureTask<ThreadFactory> building =
                new FutureTask<>(() -> new PreparedThreadFactory(Thread::new));
        Thread builder = new Thread(group, building);
        builder.start();
        builder.join();
        group.destroy();

        FutureTask<String> task = new FutureTask<>(() -> "ran");
        building.get().newThread(task).start();

        assertThat(task.get(1, MINUTES)).isEqualTo("ran");
    }
}
