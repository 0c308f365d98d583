package com.example.inventory;

import com.example.inventory.JobQueue.Acknowledge;
import com.example.inventory.JobQueue.Event;
import com.example.inventory.JobQueue.EventId;
import com.example.inventory.JobQueue.Job;
import com.example.inventory.JobQueue.ListOutbox;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.node.RaftGroup;
import java.util.List;
import java.util.function.BiConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Delivers the outbox of a {@link JobQueue} at least once. Every host runs it periodically.
 *
 * @param sink receives an event's ID and its job. It returns once the outside system has stored
 *     them, and throws otherwise
 */
record OutboxRelay(RaftGroup group, BiConsumer<String, Job> sink) implements Runnable {
    private static final Logger LOG = LoggerFactory.getLogger(OutboxRelay.class);

    @Override
    public void run() {
        var queue = group.typed(JobQueue.CODECS);
        try {
            while (group.status().role() == Role.LEADER) {
                List<Event> events = queue.query(new ListOutbox()).join().events();
                if (events.isEmpty()) {
                    return;
                }
                events.forEach(event -> sink.accept(uniqueId(event.id()), event.job()));
                queue.propose(new Acknowledge(events.stream().map(Event::id).toList())).join();
            }
        } catch (RuntimeException e) {
            LOG.warn("Delivery failed; the next run repeats it", e);
        }
    }

    private String uniqueId(EventId id) {
        var at = id.position(); // other groups and shards have the same positions
        return group.id().name() + "/" + at.term() + "/" + at.index() + "/" + id.number();
    }
}
