package dev.lockstep.raft.node;

import dev.lockstep.raft.model.EventBatch;
import dev.lockstep.raft.model.EventPage;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.Payload;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/**
 * A view of a group's events that decodes them. Created by {@link GroupClient#events}. This class
 * is thread-safe.
 *
 * <p>No event is skipped. If one cannot be decoded, the call or subscription fails with {@link
 * NotDone} ({@code QUERY_FAILED}), and a subscription's {@linkplain Subscription#index index} stays
 * before its batch.
 *
 * @param <E> the type of the events under the topics that are requested
 * @since 0.11
 */
public final class TypedEvents<E> {
    private final GroupClient group;
    private final Codec<E> codec;

    /**
     * A decoded event.
     *
     * @param <E> the type of its value
     * @param topic the name that subscribers match by prefix
     * @param value the event's content
     */
    public record Event<E>(String topic, E value) {}

    /**
     * The matching events of one command, as in {@link EventBatch}.
     *
     * @param <E> the type of their values
     * @param index the command's log index
     * @param events the events in the order of publication
     */
    public record Batch<E>(long index, List<Event<E>> events) {
        /** Returns the events without their topics. */
        public List<E> values() {
            return events.stream().map(Event::value).toList();
        }
    }

    /**
     * The matching events up to an index, as in {@link EventPage}.
     *
     * @param <E> the type of their values
     * @param batches the events in log order; empty if the page only reports progress
     * @param throughIndex the index after which to request the next page, from any replica
     */
    public record Page<E>(List<Batch<E>> batches, long throughIndex) {}

    TypedEvents(GroupClient group, Codec<E> codec) {
        this.group = group;
        this.codec = Objects.requireNonNull(codec, "codec");
    }

    /** Subscribes like {@link GroupClient#subscribe(String, long, Consumer)}. */
    public Subscription subscribe(
            String topicPrefix, long afterIndex, Consumer<Batch<E>> subscriber) {
        return group.subscribe(topicPrefix, afterIndex, decoding(subscriber));
    }

    /** Subscribes like {@link GroupClient#subscribe(String, long, Executor, Consumer)}. */
    public Subscription subscribe(
            String topicPrefix, long afterIndex, Executor executor, Consumer<Batch<E>> subscriber) {
        return group.subscribe(topicPrefix, afterIndex, executor, decoding(subscriber));
    }

    /** Subscribes like {@link GroupClient#subscribeFromNow}. */
    public CompletableFuture<Subscription> subscribeFromNow(
            String topicPrefix, Consumer<Batch<E>> subscriber) {
        return group.subscribeFromNow(topicPrefix, decoding(subscriber));
    }

    /** Returns the next events like {@link GroupClient#nextEvents}. */
    public CompletableFuture<Page<E>> next(String topicPrefix, long afterIndex) {
        return DecodedCalls.map(
                group.nextEvents(topicPrefix, afterIndex),
                page ->
                        new Page<>(
                                page.batches().stream().map(this::decode).toList(),
                                page.throughIndex()));
    }

    private Consumer<EventBatch> decoding(Consumer<Batch<E>> subscriber) {
        Objects.requireNonNull(subscriber, "subscriber");
        return batch -> subscriber.accept(decode(batch));
    }

    private Batch<E> decode(EventBatch batch) {
        return new Batch<>(
                batch.index(),
                batch.events().stream()
                        .map(each -> new Event<>(each.topic(), decode(each.data())))
                        .toList());
    }

    private E decode(Payload data) {
        return DecodedCalls.ofRead(codec, data, "an event");
    }
}
