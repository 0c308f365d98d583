package dev.lockstep.examples.kv.store;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.examples.kv.notification.EventClasses;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.spi.Command;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class EventSettingTest {
    private KvStore store = new KvStore();
    private long index;

    /** Applies an operation and returns the topics of its events. */
    private List<String> apply(Operation operation) {
        List<String> topics = new ArrayList<>();
        store.apply(
                new Command(
                        new LogPosition(1, ++index),
                        1,
                        new Request.Batch(List.of(operation)).toPayload()),
                (topic, data) -> topics.add(topic));
        return topics;
    }

    @Test
    void configSetSurvivesARestartUnlessTheOptionChanges() throws IOException {
        Operation increment = new Write.Add(Key.of("n"), 1);
        assertThat(apply(increment)).isEmpty();
        Operation option = new Write.SelectEvents(EventClasses.parse("KEA"), true);
        apply(option);
        apply(new Write.SelectEvents(EventClasses.parse("E$"), false));

        ByteArrayOutputStream snapshot = new ByteArrayOutputStream();
        store.snapshot().writeTo(new DataOutputStream(snapshot));
        store = new KvStore();
        store.restore(new DataInputStream(new ByteArrayInputStream(snapshot.toByteArray())));

        apply(option);
        assertThat(apply(increment)).containsExactly("__keyevent@0__:incrby");
        apply(new Write.SelectEvents(EventClasses.NONE, true));
        assertThat(apply(increment)).isEmpty();
    }
}
