package dev.lockstep.raft.testkit.diagnosis;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.PublishedEvent;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.EventSink;
import dev.lockstep.raft.spi.StateMachine;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/** The result and the events of one command, which must be equal on all replicas. */
public record Output(Payload result, List<PublishedEvent> events) {
    /** Applies a command, and records its events while forwarding them to the sink. */
    public static Output of(StateMachine machine, Command command, EventSink sink) {
        return of(events -> machine.apply(command, events), sink);
    }

    /** Records the result and events of a command that a function applies. */
    public static Output of(Function<EventSink, Payload> apply, EventSink sink) {
        List<PublishedEvent> events = new ArrayList<>();
        Payload result =
                apply.apply(
                        (topic, data) -> {
                            sink.publish(topic, data);
                            events.add(new PublishedEvent(topic, data));
                        });
        return new Output(result, List.copyOf(events));
    }

    /** Renders the events for a report. */
    public List<String> shownEvents() {
        return events.stream()
                .map(event -> event.topic() + "=" + Values.show(event.data()))
                .toList();
    }
}
