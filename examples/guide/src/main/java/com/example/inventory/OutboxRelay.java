package com.example.inventory;

import com.example.inventory.JobQueue.Acknowledge;
import com.example.inventory.JobQueue.Event;
import com.example.inventory.JobQueue.Events;
import com.example.inventory.JobQueue.ListOutbox;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.node.RaftGroup;
import java.util.List;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Delivers the outbox of a {@link JobQueue} at least once. Every host runs it periodically.
 *
 * @param sink returns once the outside system has stored the event, and throws otherwise
 */
record OutboxRelay(RaftGroup group, Consumer<Event> sink) implements Runnable {
    private static final Logger LOG = LoggerFactory.getLogger(OutboxRelay.class);

    @Override
    public void run() {
        var queue = group.typed(JobQueue.CODECS);
        try {
            while (group.status().role() == Role.LEADER) {
                List<Event> events = ((Events) queue.read(new ListOutbox()).join()).events();
                if (events.isEmpty()) {
                    return;
                }
                events.forEach(sink);
                queue.propose(new Acknowledge(events.stream().map(Event::id).toList())).join();
            }
        } catch (RuntimeException e) {
            LOG.warn("Delivery failed; the next run repeats it", e);
        }
    }
}
