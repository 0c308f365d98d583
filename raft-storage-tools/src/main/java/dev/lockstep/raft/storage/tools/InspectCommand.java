package dev.lockstep.raft.storage.tools;

import dev.lockstep.raft.model.Configuration;
import dev.lockstep.raft.model.Entry;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.Founding;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.MembershipFormat;
import dev.lockstep.raft.model.RecoveredReplica;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.model.SnapshotId;
import dev.lockstep.raft.model.SnapshotMeta;
import dev.lockstep.raft.model.StorageException;
import dev.lockstep.raft.spi.HostIdentity;
import dev.lockstep.raft.spi.LogStore;
import dev.lockstep.raft.storage.StorageInspection;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Prints a directory's host identity and the state of each group. */
final class InspectCommand {
    private final DataDirectory directory;
    private final Terminal terminal;

    InspectCommand(DataDirectory directory, Terminal terminal) {
        this.directory = directory;
        this.terminal = terminal;
    }

    /** Prints the report and returns whether the log is intact and has no recorded fault. */
    boolean run() throws IOException {
        HostIdentity identity = directory.identity();
        terminal.print(
                "%s: node %s of cluster %s", directory.path(), identity.node(), identity.cluster());
        terminal.print("  host incarnation %s, boot %d", identity.incarnation(), identity.boot());
        Path volume = directory.snapshotVolume();
        if (volume != null) {
            terminal.print("  snapshots in %s", volume);
        }
        peers(identity);
        LogSummary summary = directory.summary();
        terminal.print(
                "  log: %d segments, %d batches, %d records",
                StorageInspection.segments(directory.view()).size(),
                summary.batches(),
                summary.records());
        boolean intact = summary.corruptions().isEmpty();
        if (!intact) {
            terminal.print(
                    "  DAMAGED in %d places, first in %s at offset %d. Showing the "
                            + "state that a host would recover. Run 'verify' for details.",
                    summary.corruptions().size(),
                    summary.corruptions().get(0).file(),
                    summary.corruptions().get(0).offset());
        }
        List<String> faults = ClearFaultCommand.describeAll(directory);
        faults.forEach(fault -> terminal.print("  FAULT: %s", fault));
        try (LogStore store = open(intact)) {
            for (GroupId group : summary.groups()) {
                group(store, group);
            }
        }
        return intact && faults.isEmpty();
    }

    private LogStore open(boolean intact) throws IOException {
        try {
            return directory.open();
        } catch (StorageException e) {
            if (intact) {
                throw e;
            }
            terminal.print(
                    "  A host would refuse to open this log (%s). Showing the state "
                            + "before the first damage.",
                    e.getMessage());
            return directory.openBeforeCorruption();
        }
    }

    private void peers(HostIdentity host) throws IOException {
        try {
            for (HostIdentity peer : StorageInspection.peers(directory.view(), host.cluster())) {
                terminal.print(
                        "  peer %s: last seen at boot %d of incarnation %s",
                        peer.node(), peer.boot(), peer.incarnation());
            }
        } catch (StorageException e) {
            terminal.print("  cannot read the peer boot records: %s", e.getMessage());
        }
    }

    private void group(LogStore store, GroupId group) throws IOException {
        terminal.print("group '%s'", group);
        RecoveredReplica replica;
        try {
            replica = store.replica(group);
        } catch (IOException e) {
            terminal.print("  cannot be opened: %s", e.getMessage());
            return;
        }
        Fault loss = Groups.loss(replica);
        if (loss != null && replica.damage() == null) {
            terminal.print("  will be reset with a new incarnation: %s", loss.message());
            return;
        }
        terminal.print("  replica %s", replica.id());
        if (replica.id().isWitness()) {
            terminal.print(
                    "  WITNESS: stores no commands or state. Run 'recover' or 'export'"
                            + " on a full replica, even if its log is shorter.");
        }
        if (loss != null) {
            terminal.print("  DAMAGED: %s", loss.message());
        }
        Founding founding = replica.founding();
        terminal.print(
                "  founding: %s",
                founding == null
                        ? "none"
                        : founding.uuid()
                                + (founding.complete() ? "" : ", incomplete")
                                + ", voters "
                                + founding.initial().voters());
        terminal.print(
                "  term %d, vote %s, longest promise %d ms",
                replica.hardState().term(),
                replica.hardState().vote() == null ? "none" : replica.hardState().vote(),
                replica.hardState().longestPromiseNanos() / 1_000_000);
        terminal.print(
                "  log: entries %d to %d, after %s",
                replica.base().index() + 1, replica.lastIndex(), replica.base());
        terminal.print(
                "  last entry: term %d, index %d",
                replica.termAt(replica.lastIndex()), replica.lastIndex());
        for (SnapshotId snapshot : store.snapshots().list(group)) {
            terminal.print("  snapshot %s, %d bytes", snapshot.position(), snapshot.bytes());
        }
        Configuration members = membership(replica);
        if (members != null) {
            terminal.print(
                    "  membership (entry %d): voters %s%s%s",
                    members.index(),
                    members.membership().voters(),
                    members.membership().isJoint()
                            ? ", leaving " + members.membership().outgoing()
                            : "",
                    members.membership().learners().isEmpty()
                            ? ""
                            : ", learners " + members.membership().learners());
            List<ReplicaId> witnesses =
                    members.membership().replicas().stream().filter(ReplicaId::isWitness).toList();
            if (!witnesses.isEmpty()) {
                terminal.print("  witnesses: %s", witnesses);
            }
        }
    }

    /** Returns the configuration at the end of the log, or null before bootstrap. */
    static @Nullable Configuration membership(RecoveredReplica replica) {
        SnapshotMeta snapshot = replica.snapshot();
        Founding founding = replica.founding();
        Configuration found = null;
        if (snapshot != null) {
            found = new Configuration(snapshot.configurationIndex(), snapshot.membership(), true);
        } else if (founding != null) {
            found = new Configuration(0, founding.initial(), true);
        }
        List<Entry> entries = replica.configurations();
        if (!entries.isEmpty()) {
            Entry last = entries.get(entries.size() - 1);
            if (found == null || last.index() > found.index()) {
                found =
                        new Configuration(
                                last.index(), MembershipFormat.decode(last.payload()), false);
            }
        }
        return found;
    }
}
