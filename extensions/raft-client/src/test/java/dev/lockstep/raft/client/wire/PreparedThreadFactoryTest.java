package dev.lockstep.raft.client.wire;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ThreadFactory;
import org.junit.jupiter.api.Test;

class PreparedThreadFactoryTest {
    @Test
    void eachThreadRunsItsOwnTask() throws Exception {
        ThreadFactory factory = new PreparedThreadFactory(group -> task -> new Thread(group, task));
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
}
