package dev.lockstep.raft.testkit.check;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.testkit.application.RegisterModel;
import dev.lockstep.raft.testkit.workload.History;
import java.util.List;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class CheckerLimitsTest {
    private final History<RegisterModel.Call, RegisterModel.Answer> history = new History<>();
    private final LinearizabilityChecker<Long, RegisterModel.Call, RegisterModel.Answer> checker =
            new LinearizabilityChecker<>(new RegisterModel());

    @Test
    void hardKeyDoesNotHideAViolationInAnother() {
        concurrently(40, i -> new RegisterModel.Set("hard", i));
        impossibleRead("hard");
        impossibleRead("easy");
        Verdict verdict = checker.check(history.operations());
        assertThat(verdict.kind()).isEqualTo(Verdict.Kind.VIOLATED);
        assertThat(verdict.explanation()).startsWith("object easy");
        assertThat(verdict.steps()).isLessThan(100_000);
        assertThat(checker.counterexample(history.operations()))
                .map(Operation::input)
                .containsExactly(new RegisterModel.Get("easy"));
    }

    @Test
    void laterRoundsDecideKeysThatNeedMoreSteps() {
        for (String key : List.of("x", "y")) {
            concurrently(11, i -> new RegisterModel.Set(key, i));
            impossibleRead(key);
        }
        Verdict verdict = checker.check(history.operations());
        assertThat(verdict.kind()).isEqualTo(Verdict.Kind.VIOLATED);
        assertThat(verdict.steps()).isGreaterThan(100_000);
    }

    @Test
    void memoryLimitLeavesOnlyThatKeyUndecided() {
        var limited = new LinearizabilityChecker<>(new RegisterModel(), Long.MAX_VALUE, 100_000);
        concurrently(40, i -> new RegisterModel.Set("hard", i));
        impossibleRead("hard");
        concurrently(1, i -> new RegisterModel.Set("easy", i));
        Verdict verdict = limited.check(history.operations());
        assertThat(verdict.kind()).isEqualTo(Verdict.Kind.UNDECIDED);
        assertThat(verdict.explanation()).contains("object hard", "memory limit");
        impossibleRead("easy");
        assertThat(limited.check(history.operations()).kind()).isEqualTo(Verdict.Kind.VIOLATED);
    }

    @Test
    void concurrentReadsAreTriedInOneOrder() {
        concurrently(40, i -> new RegisterModel.Get("x"));
        impossibleRead("x");
        assertThat(checker.check(history.operations()).steps()).isEqualTo(41);
    }

    @Test
    void noStepLimitTurnsACorrectHistoryIntoAViolation() {
        History<Long, Long> counter = new History<>();
        for (int i = 0; i < 4; i++) {
            counter.invoke(i, 1L << i, 0).unknown(0);
        }
        counter.invoke(9, 0L, 0).ok(15L, 0);
        for (int steps = 1; steps < 100; steps++) {
            var limited = new LinearizabilityChecker<>(new CounterModel(), steps);
            assertThat(limited.check(counter.operations()).kind())
                    .isNotEqualTo(Verdict.Kind.VIOLATED);
        }
    }

    private void concurrently(int clients, IntFunction<RegisterModel.Call> call) {
        var pending =
                IntStream.range(0, clients)
                        .mapToObj(i -> history.invoke(i, call.apply(i), 0))
                        .toList();
        pending.forEach(operation -> operation.ok(new RegisterModel.Answer(0, true), 0));
    }

    private void impossibleRead(String key) {
        history.invoke(99, new RegisterModel.Get(key), 0).ok(new RegisterModel.Answer(-1, true), 0);
    }
}
