package com.example.inventory;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.SessionCommand;
import dev.lockstep.raft.node.GroupClient;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Sends one command at a time, and continues after a restart of its process.
 *
 * @param store writes a command durably, in place of the one before
 */
record NumberedClient(GroupClient group, Consumer<SessionCommand> store) {
    SessionCommand prepare(@Nullable SessionCommand last, Payload command) {
        var session = last == null ? group.openSession().join().detach() : last.session();
        long sequence = last == null ? 1 : last.sequence() + 1;
        var next = new SessionCommand(session, sequence, sequence, command);
        store.accept(next); // with its payload, and before it is sent
        return next;
    }

    Payload send(SessionCommand stored) { // until it succeeds, and first of all after a restart
        return group.proposeOnce(stored).join();
    }
}
