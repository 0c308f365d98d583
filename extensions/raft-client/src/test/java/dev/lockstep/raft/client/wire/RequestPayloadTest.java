package dev.lockstep.raft.client.wire;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.SessionCommand;
import dev.lockstep.raft.model.SessionId;
import dev.lockstep.raft.spi.ReadLevel;
import java.util.List;
import org.junit.jupiter.api.Test;

class RequestPayloadTest {
    @Test
    void requestDoesNotKeepTheArrayAroundItsPayload() {
        byte[] array = new byte[8192];
        Payload part = Payload.wrap(array, 10, 100);
        SessionCommand numbered = new SessionCommand(new SessionId(1, 1), 1, 1, part);

        List<Payload> kept =
                List.of(
                        new Request.Propose("g", 0, part).command(),
                        new Request.Read("g", ReadLevel.LOCAL, part).query(),
                        new Request.ProposeOnce("g", numbered).command().command());

        array[10] = 1; // only a payload that shares the array sees this
        assertThat(kept).containsOnly(Payload.wrap(new byte[100]));
    }
}
