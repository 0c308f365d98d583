package dev.lockstep.raft.client.routing;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.client.wire.Request;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.SessionCommand;
import dev.lockstep.raft.model.SessionId;
import java.util.List;
import org.junit.jupiter.api.Test;

class ProposalOrderTest {
    private final ProposalOrder order = new ProposalOrder(1);
    private final Connection one = new Connection(null, null, null, new Dialer.Known(), null, null);
    private final Connection other =
            new Connection(null, null, null, new Dialer.Known(), null, null);

    private Call send(long position) {
        Call call = new Call(new Request.Propose("g", 0, Payload.EMPTY), response -> {});
        call.order = position;
        order.add(call);
        assertThat(order.next(one)).isSameAs(call);
        order.sent(call);
        return call;
    }

    @Test
    void retriesWaitForProposalsInFlightAndNeverFollowALaterSuccess() {
        Call first = send(1);
        Call second = send(2);
        Call third = send(3);
        for (Call rejected : List.of(third, first)) {
            order.attemptEnded();
            order.retry(rejected);
        }
        assertThat(order.next(one)).isNull();
        assertThat(order.next(other)).isNull();
        order.attemptEnded();
        order.succeeded(second);
        assertThat(order.next(other)).isSameAs(first);
        assertThat(order.isOvertaken(first)).isTrue();
        assertThat(order.next(other)).isSameAs(third);
        assertThat(order.isOvertaken(third)).isFalse();
    }

    @Test
    void plainProposalIsNotRetriedBehindAnUnknownOutcome() {
        Call first = send(1);
        order.mayHaveRun(send(2));
        assertThat(order.isOvertaken(first)).isTrue();
    }

    @Test
    void eachProposalNamesTheLastPendingSessionCommand() {
        Call first = inSession(1);
        Call second = inSession(2);
        assertThat(order.sent(first).after()).isZero();
        assertThat(order.sent(second).after()).isEqualTo(1);
        order.remove(second);
        second.done = true;
        assertThat(order.sent(inSession(3)).after()).isEqualTo(1);
    }

    @Test
    void copiesOfOneProcessUseDifferentStreams() {
        ProposalOrder copy = new ProposalOrder(1);
        Call own = inSession(1);
        Call copied = inSession(1);
        one.drawSalt();
        other.drawSalt();
        order.add(own);
        copy.add(copied);

        assertThat(order.sent(order.next(one)).stream())
                .isNotEqualTo(copy.sent(copy.next(other)).stream());
    }

    private static Call inSession(long position) {
        SessionCommand command =
                new SessionCommand(new SessionId(1, 1), position, 1, Payload.EMPTY);
        Call call = new Call(new Request.ProposeOnce("g", command), response -> {});
        call.order = position;
        return call;
    }
}
