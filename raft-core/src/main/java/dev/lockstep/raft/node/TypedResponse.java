package dev.lockstep.raft.node;

import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.Payload;
import java.nio.ByteBuffer;

/**
 * The response format of a {@link TypedStateMachine}. {@link #REJECTED} alone reports an
 * undecodable command. A result that starts with those bytes is prefixed with them once more. All
 * other results are unchanged, so typed and untyped code can serve and use the same group.
 */
final class TypedResponse {
    static final Payload REJECTED = Payload.of("\0lockstep:undecodable\0");

    private TypedResponse() {}

    static NotDone rejection() {
        return new NotDone(
                NotDone.Reason.REFUSED,
                "the state machine could not decode the command and did not apply it; "
                        + "use the same command codec on clients and hosts");
    }

    static Payload escape(Payload result) {
        if (!hasMarker(result)) {
            return result;
        }
        ByteBuffer escaped = ByteBuffer.allocate(REJECTED.size() + result.size());
        REJECTED.writeTo(escaped);
        result.writeTo(escaped);
        return Payload.wrap(escaped.array());
    }

    static Payload unescape(Payload response) {
        return hasMarker(response) ? response.from(REJECTED.size()) : response;
    }

    private static boolean hasMarker(Payload payload) {
        for (int i = 0; i < REJECTED.size(); i++) {
            if (i == payload.size() || payload.byteAt(i) != REJECTED.byteAt(i)) {
                return false;
            }
        }
        return true;
    }
}
