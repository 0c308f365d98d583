package dev.lockstep.raft.client.routing;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.client.wire.Request;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.Overloaded;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.SessionId;
import dev.lockstep.raft.spi.ReadLevel;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class CallTest {
    private static final Overloaded LONG = new Overloaded("too slow", Duration.ofSeconds(1));

    private final Call command = overloaded(new Request.Propose("g", 0, Payload.EMPTY));

    private static Call overloaded(Request.ToGroup request) {
        Call call = new Call(request, response -> {});
        call.lastFailure = new Overloaded("the queue is full", Duration.ofMillis(10));
        return call;
    }

    private static boolean isTooLateAfter(Call call, long millis) {
        return call.isTooLateToRetry(
                Duration.ofSeconds(10), () -> call.startNanos + millis * 1_000_000);
    }

    @Test
    void overloadedCommandIsNotRetriedInTheLastTenthOfItsTimeout() {
        assertThat(isTooLateAfter(command, 9000)).isFalse();
        assertThat(isTooLateAfter(command, 9001)).isTrue();
    }

    @Test
    void onlyARejectionWithALongHintIsPassedOn() {
        assertThat(command.isRefusedForLong()).isFalse();
        command.lastFailure = LONG;
        assertThat(command.isRefusedForLong()).isTrue();
        command.mayHaveRun = true;
        assertThat(command.isRefusedForLong()).isFalse();
    }

    @Test
    void keepAliveNeitherWaitsForOtherCallsNorGivesUp() {
        Call keepAlive = overloaded(new Request.KeepAlive("g", new SessionId(1, 1), 1));
        keepAlive.lastFailure = LONG;
        assertThat(keepAlive.isWindowed()).isFalse();
        assertThat(keepAlive.isRefusedForLong()).isFalse();
    }

    @Test
    void commandIsRetriedUntilItsDeadlineAfterOtherFailures() {
        command.lastFailure = new NotDone(NotDone.Reason.NO_LEADER, "no leader");
        assertThat(isTooLateAfter(command, 9999)).isFalse();
    }

    @Test
    void callsWithoutADefiniteOutcomeToLoseAreRetriedUntilTheirDeadline() {
        command.mayHaveRun = true;
        assertThat(isTooLateAfter(command, 9999)).isFalse();
        Call read = overloaded(new Request.Read("g", ReadLevel.LOCAL, Payload.EMPTY));
        assertThat(isTooLateAfter(read, 9999)).isFalse();
    }
}
