package dev.lockstep.raft.runtime.peer;

import static dev.lockstep.raft.runtime.peer.PeerRequestFormat.decodeResponse;

import dev.lockstep.raft.message.Message;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.ReplicaId;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.ObjLongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Matches responses to requests, for one replica or for the host. A request stays until it is
 * forgotten, because several peers may respond, and a retry reuses its ID. Thread-safe; a callback
 * runs on the thread that delivers the response.
 */
public final class PendingRequests {
    private final ObjLongConsumer<Runnable> timer;
    private final Map<Object, Pending> byKey = new ConcurrentHashMap<>();

    private record Pending(BiConsumer<ReplicaId, Object> onReply, Consumer<NotDone> onClose) {}

    private record Read(long id) {}

    public PendingRequests(ObjLongConsumer<Runnable> timer) {
        this.timer = timer;
    }

    /** Passes each response to the callback, or null for a refusal or an unreadable reply. */
    public <R> void expect(PeerRequest<R> request, BiConsumer<ReplicaId, @Nullable R> callback) {
        expect(request, callback, why -> {});
    }

    /** Awaits a response, and also reports if the replica halts or closes first. */
    @SuppressWarnings("unchecked") // PeerRequestBytesTest checks the type of each response
    public <R> void expect(
            PeerRequest<R> request,
            BiConsumer<ReplicaId, @Nullable R> callback,
            Consumer<NotDone> onClose) {
        BiConsumer<ReplicaId, Object> onReply =
                (from, reply) ->
                        callback.accept(from, (R) decodeResponse(request, (Message) reply));
        byKey.put(request.id(), new Pending(onReply, onClose));
    }

    /** Passes the replica that responds to the callback, once, whether it leads or not. */
    public void expectSender(
            PeerRequest.Leadership request, Duration limit, Consumer<ReplicaId> callback) {
        expectOnce(request.id(), limit, (from, reply) -> callback.accept(from));
    }

    /** Returns the ID under which to ask the core for a read index. No client's read has it. */
    public long expectReadIndex(long unusedId, Duration limit, LongConsumer callback) {
        expectOnce(new Read(~unusedId), limit, (from, index) -> callback.accept((Long) index));
        return ~unusedId;
    }

    private void expectOnce(Object key, Duration limit, BiConsumer<ReplicaId, Object> onReply) {
        BiConsumer<ReplicaId, Object> first = (from, reply) -> byKey.remove(key);
        byKey.put(key, new Pending(first.andThen(onReply), why -> {}));
        timer.accept(() -> byKey.remove(key), limit.toNanos());
    }

    /** Ignores further responses, and returns whether any were expected. */
    public boolean forget(long id) {
        return byKey.remove(id) != null;
    }

    /** Delivers a reply. Returns false if it may be for a proposal. */
    public boolean deliver(ReplicaId from, long id, Message reply) {
        return run(id, from, reply) || !PeerRequestFormat.mayBeProposal(id);
    }

    /** Returns whether a read's ID is from {@link #expectReadIndex}, and not a client's. */
    public static boolean isOwnRead(long id) {
        return id < 0;
    }

    public void deliverReadIndex(ReplicaId self, long id, long index) {
        run(new Read(id), self, index);
    }

    private boolean run(Object key, ReplicaId from, Object reply) {
        Pending pending = byKey.get(key);
        if (pending != null) {
            pending.onReply().accept(from, reply);
        }
        return pending != null;
    }

    /** Forgets all requests, because the replica has halted or is closing. */
    public void failAll(NotDone why) {
        byKey.values().forEach(each -> each.onClose().accept(why));
        byKey.clear();
    }
}
