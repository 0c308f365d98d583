package dev.lockstep.raft.runtime.replica;

import dev.lockstep.raft.core.event.Event;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.runtime.apply.StoreCondition;
import dev.lockstep.raft.runtime.logging.Loggers;
import dev.lockstep.raft.runtime.turn.CoreDriver;
import dev.lockstep.raft.runtime.turn.GroupContext;
import dev.lockstep.raft.spi.DurableStateMachine;
import org.slf4j.Logger;

/**
 * Passes the condition of a durable state machine's store to the core, the view and the log.
 * Confined to the core loop.
 */
final class ReplicaStore {
    private static final Logger LOG = Loggers.of(ReplicaStore.class);

    final StoreCondition condition;
    private final CoreDriver driver;
    private final GroupContext context;
    private boolean wasFull;

    ReplicaStore(CoreDriver driver, GroupContext context, DurableStateMachine machine) {
        this.driver = driver;
        this.context = context;
        condition =
                new StoreCondition(
                        context.group(),
                        machine,
                        context.applyQueue(),
                        context.coreLoop().threadSafeTimer,
                        () -> context.turn().post(this::publish));
        context.view().storeReport(condition::report);
        context.view().storeFindings(condition::findings);
    }

    private void publish() {
        if (driver.isClosed()) {
            return;
        }
        Fault full = condition.full();
        context.view().storeFull(full, condition.isWaiting());
        if (wasFull != (full != null)) {
            wasFull = !wasFull;
            driver.step(new Event.StoreFull(wasFull));
            if (full == null) {
                context.log().info(LOG, "{}: the store has free space again", context.group());
            } else {
                context.log().error(LOG, "{}", full);
            }
        }
        boolean isCorrupt = condition.isCorrupt();
        if (context.view().hasCorruptStore() != isCorrupt) {
            context.view().corruptStore(isCorrupt);
            driver.step(new Event.Draining(isCorrupt || context.coreLoop().isDraining()));
            if (isCorrupt) {
                context.log()
                        .error(
                                LOG,
                                "{}: STORE_CORRUPT: the state machine's store is corrupt; run 'lockstep doctor'",
                                context.group());
            }
        }
    }
}
