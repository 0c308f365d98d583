package dev.lockstep.examples.kv.notification;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.PublishedEvent;
import java.nio.ByteBuffer;

/**
 * A message for Redis subscribers. The library's topics are text and keys are binary, so an event
 * has a prefix and its name as the topic, and the key as its data.
 */
public record Notification(Payload channel, Payload message) {
    static final String KEYSPACE = "__keyspace@0__:";
    static final String KEYEVENT = "__keyevent@0__:";

    public static Notification of(PublishedEvent event) {
        if (event.topic().startsWith(KEYEVENT)) {
            return new Notification(Payload.of(event.topic()), event.data());
        }
        ByteBuffer channel = ByteBuffer.allocate(KEYSPACE.length() + event.data().size());
        channel.put(Payload.of(KEYSPACE).asByteBuffer()).put(event.data().asByteBuffer());
        return new Notification(
                Payload.wrap(channel.array()),
                Payload.of(event.topic().substring(KEYSPACE.length())));
    }
}
