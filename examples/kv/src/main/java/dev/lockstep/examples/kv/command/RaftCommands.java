package dev.lockstep.examples.kv.command;

import dev.lockstep.examples.kv.protocol.Arguments;
import dev.lockstep.examples.kv.protocol.CommandException;
import dev.lockstep.examples.kv.store.Digest;
import dev.lockstep.examples.kv.store.Reply;
import dev.lockstep.examples.kv.store.Request;
import dev.lockstep.raft.model.Configuration;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.Membership;
import dev.lockstep.raft.model.MembershipChange;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.PeerProgress;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.model.SnapshotTransfer;
import dev.lockstep.raft.node.GroupReport;
import dev.lockstep.raft.node.GroupStatus;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.spi.ReadLevel;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The {@code RAFT.*} administration commands. */
final class RaftCommands {
    private static final String ADMIN = "admin";

    private RaftCommands() {}

    static List<CommandSpec> all() {
        return List.of(
                CommandSpec.of("raft.status", 1, ADMIN, (args, session) -> status(session)),
                CommandSpec.of("raft.digest", 1, ADMIN, (args, session) -> digest(session)),
                CommandSpec.of("raft.members", -1, ADMIN, RaftCommands::members),
                CommandSpec.of("raft.transfer", -1, ADMIN, RaftCommands::transfer),
                CommandSpec.of("raft.snapshot", 1, ADMIN, (args, session) -> snapshot(session)));
    }

    private static Step status(ClientSession session) {
        RaftGroup group = session.serverContext().group();
        GroupStatus status = group.status();
        // A replica without a leader may still be opening, which would delay its report.
        return status.leader() != null
                ? deferred(() -> group.report().thenApply(RaftCommands::describe))
                : new Step.Immediate(describe(new GroupReport(status, List.of())));
    }

    private static Reply describe(GroupReport report) {
        GroupStatus status = report.status();
        List<Reply> fields = new ArrayList<>();
        field(fields, "node", Reply.bulk(status.node().value()));
        field(fields, "role", Reply.bulk(status.role().name().toLowerCase(Locale.ROOT)));
        field(fields, "term", Reply.of(status.term()));
        NodeId leader = status.leader();
        field(fields, "leader", leader == null ? Reply.nil() : Reply.bulk(leader.value()));
        field(fields, "last-index", Reply.of(status.lastIndex()));
        field(fields, "commit", Reply.of(status.commit()));
        field(fields, "applied", Reply.of(status.applied()));
        field(fields, "disk-full", text(status.diskFull()));
        field(fields, "fault", text(status.fault()));
        field(
                fields,
                "peers",
                new Reply.Array(report.peers().stream().map(RaftCommands::describe).toList()));
        List<Reply> transfers =
                report.snapshotTransfers().stream().map(RaftCommands::describe).toList();
        if (!transfers.isEmpty()) {
            field(fields, "snapshot-transfers", new Reply.Array(transfers));
        }
        return new Reply.Array(fields);
    }

    private static Reply describe(SnapshotTransfer transfer) {
        List<Reply> fields = new ArrayList<>();
        field(fields, "from", Reply.bulk(transfer.from().value()));
        field(fields, "to", Reply.bulk(transfer.to().value()));
        field(fields, "index", Reply.of(transfer.index()));
        field(fields, "transferred-bytes", Reply.of(transfer.transferredBytes()));
        field(fields, "total-bytes", Reply.of(transfer.totalBytes()));
        return new Reply.Array(fields);
    }

    private static Reply describe(PeerProgress peer) {
        List<Reply> fields = new ArrayList<>();
        field(fields, "node", Reply.bulk(peer.replica().node().value()));
        field(fields, "match", Reply.of(peer.match()));
        field(fields, "lag-entries", lag(peer, peer.lagEntries()));
        field(fields, "lag-bytes", lag(peer, peer.lagBytes()));
        field(fields, "lag-millis", lag(peer, peer.lagMillis()));
        field(fields, "in-flight-bytes", Reply.of(peer.inFlightBytes()));
        return new Reply.Array(fields);
    }

    private static Reply lag(PeerProgress peer, long value) {
        return peer.isLagUnknown() || value == PeerProgress.UNKNOWN ? Reply.nil() : Reply.of(value);
    }

    private static Reply text(@Nullable Fault fault) {
        return fault == null ? Reply.nil() : Reply.bulk(fault.toString());
    }

    private static void field(List<Reply> fields, String name, Reply value) {
        fields.add(Reply.bulk(name));
        fields.add(value);
    }

    private static Step digest(ClientSession session) {
        Payload query = new Request.Fingerprint().toPayload();
        return deferred(
                () ->
                        session.serverContext()
                                .group()
                                .read(query, ReadLevel.LOCAL)
                                .thenApply(answer -> digest(Digest.read(answer))));
    }

    private static Reply digest(Digest digest) {
        List<Reply> fields = new ArrayList<>();
        field(fields, "index", Reply.of(digest.index()));
        field(fields, "keys", Reply.of(digest.keys()));
        field(fields, "sha256", Reply.bulk(digest.hash()));
        return new Reply.Array(fields);
    }

    // ---- members ----

    private static Step members(Arguments args, ClientSession session) {
        RaftGroup group = session.serverContext().group();
        if (args.size() == 1) {
            Configuration known = group.members();
            return known == null
                    ? Step.error("CLUSTERDOWN this node does not know the group's membership yet")
                    : new Step.Immediate(describe(known));
        }
        MembershipChange change = change(args);
        return deferred(() -> group.changeMembers(change).thenApply(RaftCommands::describe));
    }

    /** Parses a change such as {@code ADD n4 REMOVE n1 AT 17}. */
    private static MembershipChange change(Arguments args) {
        MembershipChange.Builder change = MembershipChange.builder();
        if (args.size() % 2 == 0) {
            throw new CommandException(
                    "ERR syntax error: expected pairs such as ADD <node> or AT <index>");
        }
        try {
            for (int i = 1; i < args.size(); i += 2) {
                String node = args.text(i + 1);
                switch (args.lower(i)) {
                    case "add" -> change.addVoter(node);
                    case "learner" -> change.addLearner(node);
                    case "promote" -> change.promote(node);
                    case "demote" -> change.demote(node);
                    case "remove" -> change.remove(node);
                    case "replace" -> change.replace(node);
                    case "at" -> change.expecting(args.integer(i + 1));
                    default ->
                            throw new CommandException(
                                    "ERR syntax error: expected ADD, LEARNER, PROMOTE, "
                                            + "DEMOTE, REMOVE, REPLACE or AT, got "
                                            + args.text(i));
                }
            }
            return change.build();
        } catch (IllegalArgumentException e) {
            throw new CommandException("ERR " + e.getMessage());
        }
    }

    private static Reply describe(Configuration configuration) {
        Membership membership = configuration.membership();
        List<Reply> members = new ArrayList<>();
        for (ReplicaId replica : membership.replicas()) {
            members.add(
                    new Reply.Array(
                            List.of(
                                    Reply.bulk(replica.node().value()),
                                    Reply.bulk(memberRole(membership, replica)))));
        }
        List<Reply> fields = new ArrayList<>();
        field(fields, "index", Reply.of(configuration.index()));
        field(fields, "committed", Reply.of(configuration.committed() ? 1 : 0));
        field(fields, "members", new Reply.Array(members));
        return new Reply.Array(fields);
    }

    private static String memberRole(Membership membership, ReplicaId replica) {
        if (replica.isWitness()) {
            return "witness";
        } else if (membership.voters().contains(replica)) {
            return "voter";
        } else if (membership.outgoing().contains(replica)) {
            return "leaving";
        }
        return membership.joining().contains(replica) ? "joining" : "learner";
    }

    // ---- leadership and snapshots ----

    private static Step transfer(Arguments args, ClientSession session) {
        if (args.size() > 2) {
            throw CommandException.wrongArity("raft.transfer");
        }
        NodeId target;
        try {
            target = args.size() == 2 ? NodeId.of(args.text(1)) : null;
        } catch (IllegalArgumentException e) {
            throw new CommandException("ERR " + e.getMessage());
        }
        return deferred(
                () ->
                        session.serverContext()
                                .group()
                                .transferLeadership(target)
                                .thenApply(leader -> Reply.bulk(leader.value())));
    }

    private static Step snapshot(ClientSession session) {
        return deferred(() -> session.serverContext().group().snapshot().thenApply(Reply::of));
    }

    private static Step deferred(Supplier<CompletableFuture<Reply>> query) {
        return new Step.Deferred(query);
    }
}
