package dev.lockstep.raft.runtime.opening;

import dev.lockstep.raft.applied.SessionCommandFormat;
import dev.lockstep.raft.core.log.CommandTracker;
import dev.lockstep.raft.model.Entry;
import dev.lockstep.raft.model.EntryKind;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.RecoveredReplica;
import dev.lockstep.raft.model.SessionCommand;
import dev.lockstep.raft.model.SnapshotMeta;
import dev.lockstep.raft.runtime.loop.JvmErrors;
import dev.lockstep.raft.runtime.plugin.StoreReads;
import dev.lockstep.raft.spi.LogStore;
import dev.lockstep.raft.spi.StateMachine;
import java.io.IOException;
import java.util.List;

/**
 * Finds out whether a stored replica has application commands. Replay would tell too late: it needs
 * a leader, which would already accept writes.
 */
final class StoredCommands {
    private static final int PAGE_BYTES = 8 << 10;

    private StoredCommands() {}

    /** Reads the log up to its first command, which is usually among the first few entries. */
    static CommandTracker find(
            LogStore store, GroupId group, RecoveredReplica replica, StateMachine machine) {
        CommandTracker commands = new CommandTracker(entry -> isUpkeep(machine, entry));
        SnapshotMeta snapshot = replica.snapshot();
        if (replica.id().isWitness()) {
            return commands;
        }
        if (replica.damage() != null
                || replica.lacksState()
                || (snapshot != null && !snapshot.withoutCommands())) {
            commands.markSeen();
        }
        long next = snapshot == null ? 1 : snapshot.position().index() + 1;
        try {
            while (!commands.hasSeen() && next <= replica.lastIndex()) {
                List<Entry> page = StoreReads.entries(store, group, next, PAGE_BYTES);
                page.forEach(commands::inspect);
                next += page.size();
            }
        } catch (IOException e) {
            commands.markSeen(); // replay reports or repairs the entry
        }
        return commands;
    }

    private static boolean isUpkeep(StateMachine machine, Entry entry) {
        try {
            if (entry.kind() == EntryKind.COMMAND) {
                return machine.isUpkeep(entry.payload());
            }
            SessionCommand inSession = SessionCommandFormat.decode(entry.payload());
            return inSession != null && machine.isUpkeep(inSession.command());
        } catch (Throwable e) {
            JvmErrors.rethrowOutOfMemory(e);
            return false;
        }
    }
}
