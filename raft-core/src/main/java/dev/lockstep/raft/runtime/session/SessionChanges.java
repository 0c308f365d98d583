package dev.lockstep.raft.runtime.session;

import dev.lockstep.raft.applied.AppliedState;
import dev.lockstep.raft.applied.SessionChange;
import dev.lockstep.raft.model.EntryKind;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.SessionId;
import dev.lockstep.raft.runtime.request.ProposalCall;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.IntStream;

/** Changes and looks up sessions that have no {@link SessionHandle} on this host. */
public final class SessionChanges {
    private SessionChanges() {}

    public static <T> CompletableFuture<T> propose(
            SessionGroup group, SessionChange change, Function<Payload, T> mapper) {
        return group.context()
                .callbacks()
                .failStop()
                .call(
                        () -> {
                            ProposalCall<T> call =
                                    group.newCall((index, response) -> mapper.apply(response));
                            CompletableFuture<T> result = call.future();
                            group.proposeInSession(EntryKind.SESSION, change.encode(), call);
                            return result;
                        });
    }

    /** Returns those of an immutable list of sessions that are not open, linearizably. */
    public static CompletableFuture<List<SessionId>> ended(
            SessionGroup group, List<SessionId> sessions) {
        return group.context()
                .callbacks()
                .failStop()
                .call(() -> group.inspect(state -> openFlags(state, sessions)))
                .thenApply(
                        open ->
                                IntStream.range(0, sessions.size())
                                        .filter(i -> open.answer().byteAt(i) == 0)
                                        .mapToObj(sessions::get)
                                        .toList());
    }

    private static Payload openFlags(AppliedState state, List<SessionId> sessions) {
        byte[] flags = new byte[sessions.size()];
        for (int i = 0; i < flags.length; i++) {
            flags[i] = (byte) (state.hasSession(sessions.get(i)) ? 1 : 0);
        }
        return Payload.wrap(flags);
    }
}
