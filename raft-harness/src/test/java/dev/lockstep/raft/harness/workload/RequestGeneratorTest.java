package dev.lockstep.raft.harness.workload;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.harness.history.Request;
import dev.lockstep.raft.harness.history.Response;
import dev.lockstep.raft.testkit.check.Operation.Outcome;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RequestGeneratorTest {
    @ParameterizedTest
    @CsvSource({"OK, 64", "FAILED, 64", "UNKNOWN, 5"})
    void movesToANewKeyBeforeTheCheckBecomesExpensive(Outcome outcome, int writes) {
        RequestGenerator generator = new RequestGenerator(Workloads.set());
        RandomGenerator random = new SplittableRandom(1);
        for (int i = 1; i <= writes; i++) {
            Request write = generator.nextWrite(random);
            assertThat(write).hasToString("add set-0 " + i);
            generator.completed(write, new Response(outcome, ""));
        }
        assertThat(generator.nextWrite(random)).hasToString("add set-1 1");
        assertThat(generator.finalReads()).map(Request::key).containsExactly("set-0", "set-1");
    }
}
