package dev.lockstep.raft.admin.v1;

import dev.lockstep.raft.admin.api.PutKeyResult;
import dev.lockstep.raft.admin.coordination.PutKeyRequest;
import dev.lockstep.raft.coordination.Coordination;
import dev.lockstep.raft.coordination.DistributedMap;
import dev.lockstep.raft.coordination.map.Compare;
import dev.lockstep.raft.coordination.map.Transaction;
import dev.lockstep.raft.coordination.map.Write;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.RaftGroup;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.Objects;

/** Serves one request to set a key of a map. Calls block. */
final class KeyPut {
    private KeyPut() {}

    static PutKeyResult serve(RaftGroup group, PutKeyRequest request) {
        String map = Parameters.required("map", request.map());
        try (Coordination client = Coordination.connect(group)) {
            long revision = ApiException.validated(() -> put(client.map(map), request));
            return new PutKeyResult(group.id().name(), Long.toString(revision));
        }
    }

    private static long put(DistributedMap map, PutKeyRequest request) {
        String key = Parameters.required("key", request.key());
        Payload value = decode(request);
        if (request.revision() == null) {
            return map.put(key, value);
        }
        long expected = Parameters.decimal("revision", request.revision());
        Transaction.Result result =
                map.commit(
                        Transaction.when(Compare.revision(key, expected))
                                .then(Write.put(key, value)));
        if (!result.succeeded()) {
            throw new NotDone(
                    NotDone.Reason.REFUSED,
                    "key '" + key + "' has another revision, so it was not set; get it again");
        }
        return result.revision();
    }

    private static Payload decode(PutKeyRequest request) {
        String value = Parameters.required("value", request.value());
        return switch (Objects.requireNonNullElse(request.encoding(), "text")) {
            case "text" -> Payload.wrap(value.getBytes(StandardCharsets.UTF_8));
            case "base64" -> Payload.wrap(Base64.getDecoder().decode(value));
            default -> throw ApiException.badRequest("encoding must be text or base64");
        };
    }
}
