package dev.lockstep.raft.coordination.state;

import dev.lockstep.raft.coordination.map.Compare;
import dev.lockstep.raft.coordination.map.Transaction;
import dev.lockstep.raft.coordination.map.Write;
import dev.lockstep.raft.coordination.state.data.BucketFormat;
import dev.lockstep.raft.coordination.state.data.BucketTable;
import dev.lockstep.raft.coordination.state.data.CounterTable;
import dev.lockstep.raft.coordination.state.data.LatchTable;
import dev.lockstep.raft.coordination.state.data.MapFormat;
import dev.lockstep.raft.coordination.state.lease.LeaseNames;
import dev.lockstep.raft.coordination.state.lease.LeaseTable;
import dev.lockstep.raft.coordination.state.lease.PermitQueue;
import dev.lockstep.raft.coordination.state.lease.PermitRequest;
import dev.lockstep.raft.coordination.state.lease.PermitTable;
import dev.lockstep.raft.coordination.state.lease.RevocationNotice;
import dev.lockstep.raft.coordination.state.structure.Right;
import dev.lockstep.raft.coordination.state.structure.Wire;
import dev.lockstep.raft.model.Payload;
import java.io.DataInputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Finds the rights that a request needs. It lists every operation, so that a new one is denied
 * until it is added here. Null means that no right suffices: the request is malformed, unknown, or
 * one that only hosts send.
 */
public final class RequiredRights {
    private static final List<Right> OWN_LEASES = List.of(Right.OWN_LEASES);
    private static final List<Right> REVOCATION = List.of(Right.REVOCATION);
    private static final Pattern GRANT_TOPIC = Pattern.compile("l/[0-9]{1,19}/");
    private static final Pattern NAMED_TOPIC = Pattern.compile("([a-z])/([1-9][0-9]{0,2})/");

    private RequiredRights() {}

    public static @Nullable List<Right> ofCommand(Payload command) {
        if (RevocationNotice.ofCommand(command) != null) {
            return REVOCATION;
        }
        try {
            DataInputStream in = Wire.input(command);
            int structure = in.readUnsignedByte();
            int operation = in.readUnsignedByte();
            return switch (structure) {
                case Wire.LEASES ->
                        isOneOf(operation, LeaseTable.GRANT, LeaseTable.RENEW, LeaseTable.REVOKE)
                                ? OWN_LEASES
                                : null;
                case Wire.PERMITS -> ofPermitCommand(operation, in);
                case MapFormat.ID -> ofCommit(MapFormat.readCommit(operation, in));
                case CounterTable.ID ->
                        isOneOf(
                                        operation,
                                        CounterTable.ADD,
                                        CounterTable.SET,
                                        CounterTable.COMPARE_AND_SET)
                                ? named(true, in)
                                : null;
                case BucketTable.ID ->
                        isOneOf(
                                        operation,
                                        BucketFormat.TAKE,
                                        BucketFormat.RESERVE,
                                        BucketFormat.CANCEL)
                                ? named(true, in)
                                : null;
                case LatchTable.ID ->
                        isOneOf(
                                        operation,
                                        LatchTable.TRY_SET,
                                        LatchTable.COUNT_DOWN,
                                        LatchTable.OBSERVE,
                                        LatchTable.DELETE)
                                ? named(true, in)
                                : null;
                case InspectionFormat.ID ->
                        operation == InspectionFormat.REVOKE ? REVOCATION : null;
                default -> null;
            };
        } catch (IOException | IllegalArgumentException malformed) {
            return null;
        }
    }

    /** Returns whether a command ends leases at once, which {@link Right#REVOCATION} allows too. */
    public static boolean endsLeases(Payload command) {
        return command.size() >= 2
                && command.byteAt(0) == Wire.LEASES
                && command.byteAt(1) == LeaseTable.REVOKE;
    }

    /** Describes a command that revokes leases or a lock, or returns null for any other. */
    public static @Nullable String describeRevocation(Payload command) {
        RevocationNotice notice = RevocationNotice.ofCommand(command);
        if (notice != null) {
            return "a step in the revocation of acquisition "
                    + notice.sequence()
                    + " of lease "
                    + notice.lease();
        }
        boolean atOnce = endsLeases(command);
        if (!atOnce
                && (command.size() < 2
                        || command.byteAt(0) != InspectionFormat.ID
                        || command.byteAt(1) != InspectionFormat.REVOKE)) {
            return null;
        }
        try {
            DataInputStream in = Wire.input(command);
            in.skipNBytes(2);
            if (!atOnce) {
                return "the revocation of lease " + in.readLong();
            }
            List<Long> ids = Wire.readLongs(in);
            return "the immediate end of "
                    + ids.size()
                    + " lease(s) "
                    + ids.subList(0, Math.min(ids.size(), LeaseTable.BATCH_SIZE));
        } catch (IOException | IllegalArgumentException malformed) {
            return null;
        }
    }

    private static @Nullable List<Right> ofPermitCommand(int operation, DataInputStream in)
            throws IOException {
        if (isOneOf(operation, PermitTable.RELEASE, PermitTable.DOWNGRADE)) {
            return OWN_LEASES;
        }
        if (!isOneOf(operation, PermitTable.ACQUIRE, PermitTable.ACQUIRE_READ_WRITE)) {
            return null;
        }
        PermitQueue.Ticket ticket = PermitQueue.Ticket.read(in);
        if (ticket.request().queue().equals(LeaseNames.QUEUE + ticket.lease())) {
            return OWN_LEASES;
        }
        Right queue = ofQueue(true, ticket.request().queue());
        return queue == null ? null : List.of(queue, Right.OWN_LEASES);
    }

    private static @Nullable Right ofQueue(boolean writes, String queue) {
        return PermitRequest.KINDS.stream().anyMatch(queue::startsWith)
                ? Right.names(writes, queue.substring(1))
                : null;
    }

    /** Covers both branches, because the state decides which one runs. */
    private static List<Right> ofCommit(MapFormat.Commit commit) {
        String map = commit.map();
        Transaction transaction = commit.transaction();
        List<Right> needed = new ArrayList<>();
        for (Compare each : transaction.conditions()) {
            needed.add(
                    each instanceof Compare.Held lock
                            ? Right.names(false, lock.name())
                            : Right.keys(false, map, each.key()));
        }
        List<Write> writes = new ArrayList<>(transaction.onSuccess());
        writes.addAll(transaction.onFailure());
        for (Write write : writes) {
            needed.add(Right.keys(true, map, write.key()));
            if (MapFormat.leaseOf(write) != 0) {
                needed.add(Right.OWN_LEASES);
            }
        }
        return needed;
    }

    public static @Nullable List<Right> ofQuery(Payload query) {
        try {
            DataInputStream in = Wire.input(query);
            int structure = in.readUnsignedByte();
            int operation = in.readUnsignedByte();
            return switch (structure) {
                case Wire.PERMITS -> ofPermitQuery(operation, in);
                case MapFormat.ID ->
                        isOneOf(operation, MapFormat.GET, MapFormat.PAGE)
                                ? List.of(Right.keys(false, in.readUTF(), in.readUTF()))
                                : null;
                case CounterTable.ID -> operation == CounterTable.GET ? named(false, in) : null;
                case LatchTable.ID -> operation == LatchTable.GET ? named(false, in) : null;
                case InspectionFormat.ID -> ofInspection(operation, in);
                default -> null;
            };
        } catch (IOException malformed) {
            return null;
        }
    }

    private static @Nullable List<Right> ofInspection(int operation, DataInputStream in)
            throws IOException {
        if (isOneOf(operation, InspectionFormat.LATCHES, InspectionFormat.ATOMIC_LONGS)) {
            return named(false, in);
        }
        return (operation >= InspectionFormat.LOCKS && operation <= InspectionFormat.MAPS)
                        || operation == InspectionFormat.OWNED_LEASES
                ? List.of(Right.INSPECTION)
                : null;
    }

    /** Returns whether a query lists latches, which {@link Right#INSPECTION} allows too. */
    public static boolean listsLatches(Payload query) {
        return query.size() >= 2
                && query.byteAt(0) == InspectionFormat.ID
                && query.byteAt(1) == InspectionFormat.LATCHES;
    }

    private static @Nullable List<Right> ofPermitQuery(int operation, DataInputStream in)
            throws IOException {
        if (operation == PermitTable.GRANTS) {
            // No lease has the ID 0, with which every client probes its connection.
            return in.readLong() == 0 ? List.of() : OWN_LEASES;
        }
        Right queue = operation == PermitTable.STATUS ? ofQueue(false, in.readUTF()) : null;
        return queue == null ? null : List.of(queue);
    }

    /** Requires a prefix to hold a whole name, because a shorter one matches other names too. */
    public static @Nullable Right ofTopics(String prefix) {
        if (GRANT_TOPIC.matcher(prefix).matches()) {
            return Right.OWN_LEASES;
        }
        Matcher start = NAMED_TOPIC.matcher(prefix);
        if (!start.lookingAt()) {
            return null;
        }
        int end = start.end() + Integer.parseInt(start.group(2));
        if (end > prefix.length()) {
            return null;
        }
        String name = prefix.substring(start.end(), end);
        return switch (start.group(1)) {
            case "m" -> Right.keys(false, name, prefix.substring(end));
            case "b", "c" -> Right.names(false, name);
            case "e" -> ofQueue(false, name);
            default -> null;
        };
    }

    private static List<Right> named(boolean writes, DataInputStream in) throws IOException {
        return List.of(Right.names(writes, in.readUTF()));
    }

    private static boolean isOneOf(int operation, int... operations) {
        for (int each : operations) {
            if (each == operation) {
                return true;
            }
        }
        return false;
    }
}
