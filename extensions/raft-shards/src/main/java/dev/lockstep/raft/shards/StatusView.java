package dev.lockstep.raft.shards;

import dev.lockstep.raft.model.Configuration;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.HostFinding;
import dev.lockstep.raft.model.Membership;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.node.GroupStatus;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Derives a set's status and findings from this host's copy of the directory. */
final class StatusView {
    static final String CHECK = "shards";

    private final ShardSettings settings;
    private final Directory directory;
    private final HostView hosts;
    private final @Nullable DirectoryState state;
    private final boolean current;
    private final boolean restored;

    StatusView(ShardSettings settings, Directory directory, HostView hosts) {
        this.settings = settings;
        this.directory = directory;
        this.hosts = hosts;
        current = directory.isCurrent();
        DirectoryState known = directory.state();
        state = known != null && known.count() == settings.names().count() ? known : null;
        restored = state != null && directory.isRestored(state);
    }

    ShardStatus status() {
        String name = settings.names().set();
        ShardStatus.Shard own = directoryGroup();
        if (state == null) {
            ShardStatus.Move creation =
                    current
                            ? move(own, ShardStatus.Reason.NOT_FOUNDED, notCreated())
                            : withoutDirectory(own);
            return new ShardStatus(
                    name,
                    settings.replicas(),
                    0,
                    current,
                    List.of(),
                    List.of(),
                    own,
                    List.of(creation));
        }
        List<ShardStatus.Shard> shards = new ArrayList<>();
        List<ShardStatus.Move> moves = new ArrayList<>();
        ShardStatus.Move ownMove = directoryMove(own, state.layout());
        if (ownMove != null) {
            moves.add(ownMove);
        }
        for (int number = 0; number < state.count(); number++) {
            ShardStatus.Shard shard = shard(number, state);
            shards.add(shard);
            ShardStatus.Move move = shardMove(shard, state.report(number), state.layout());
            if (move != null) {
                moves.add(move);
            }
        }
        Layout layout = state.layout();
        return new ShardStatus(
                name,
                layout.replicas(),
                layout.version(),
                current,
                shares(layout, shards),
                shards,
                own,
                moves);
    }

    private String notCreated() {
        String waits = directory.creationWaits();
        return "the set has not been created" + (waits.isEmpty() ? "" : ": " + waits);
    }

    /**
     * Explains why no directory leader is known. A wiped host follows no leader although the
     * directory has one, which needs no recovery.
     */
    private ShardStatus.Move withoutDirectory(ShardStatus.Shard own) {
        GroupStatus status = directory.group().status();
        Fault fault = status.fault();
        Advertisement local = hosts.of(status.node());
        boolean hasShards = local != null && local.votes();
        return fault != null && fault.code() == Fault.Code.AMNESIA && !hasShards
                ? move(own, ShardStatus.Reason.DISK_LOST, MoveRules.lostDisk(status.node()))
                : move(own, ShardStatus.Reason.NO_DIRECTORY, noDirectory());
    }

    private String noDirectory() {
        Fault fault = directory.group().status().fault();
        List<NodeId> absent = directory.absentPeers(hosts);
        return "this host follows no leader of the directory"
                + (absent.isEmpty() ? "" : ", and the peers " + absent + " are not connected")
                + (fault == null ? "" : ": " + fault);
    }

    private ShardStatus.Shard directoryGroup() {
        GroupStatus status = directory.group().status();
        Membership members =
                status.configuration() == null ? null : status.configuration().membership();
        return new ShardStatus.Shard(
                -1,
                settings.names().directory(),
                state == null || members == null
                        ? List.of()
                        : directory.wantedVoters(state, members),
                null,
                members == null ? List.of() : Nodes.of(members.voters()),
                members == null ? List.of() : Nodes.of(members.learners()),
                status.leader());
    }

    private ShardStatus.@Nullable Move directoryMove(ShardStatus.Shard own, Layout layout) {
        Configuration known = directory.group().members();
        if (!current || known == null) {
            return withoutDirectory(own);
        }
        if (restored) {
            return move(
                    own,
                    ShardStatus.Reason.RESTORED,
                    "the host list is from before a restore or recovery");
        }
        boolean conforms =
                known.committed()
                        && !known.membership().isJoint()
                        && own.voters().equals(own.wanted());
        for (Layout.Host listed : layout.hosts()) {
            NodeId node = listed.node();
            Advertisement theirs = hosts.of(node);
            ReplicaId member = known.membership().on(node);
            if (theirs != null && !hosts.isAdmitted(node, layout)) {
                return otherDisk(own, node, layout);
            }
            if (theirs == null && own.wanted().contains(node) && !own.voters().contains(node)) {
                return move(own, ShardStatus.Reason.HOST_DOWN, node + " is not connected");
            }
            conforms &=
                    theirs == null
                            || theirs.directory() == null
                            || (member != null && member.incarnation().equals(theirs.directory()));
        }
        return conforms
                ? null
                : move(own, ShardStatus.Reason.COPYING, "its members are being changed");
    }

    private ShardStatus.Shard shard(int number, DirectoryState known) {
        Layout.Assignment wanted = known.layout().shards().get(number);
        Report report = known.report(number);
        NodeId leader = report == null ? null : report.leader();
        return new ShardStatus.Shard(
                number,
                settings.names().group(number),
                wanted.voters(),
                wanted.leader(),
                report == null ? List.of() : report.voters(),
                report == null ? List.of() : report.learners(),
                leader != null && hosts.connected().contains(leader) ? leader : null);
    }

    private ShardStatus.@Nullable Move shardMove(
            ShardStatus.Shard shard, @Nullable Report report, Layout layout) {
        ShardStatus.Move unavailable = report == null ? null : withoutQuorum(shard, layout);
        if (unavailable != null) {
            return unavailable;
        }
        if (report != null && report.conformsTo(layout)) {
            return current && !restored ? brokenReplica(shard, layout) : null;
        }
        if (!current) {
            return move(shard, ShardStatus.Reason.NO_DIRECTORY, noDirectory());
        }
        if (restored) {
            return move(shard, ShardStatus.Reason.RESTORED, "nothing moves after a restore");
        }
        if (report == null) {
            return move(shard, ShardStatus.Reason.NOT_FOUNDED, notFounded(shard.number()));
        }
        if (shard.leader() == null) {
            return move(
                    shard,
                    ShardStatus.Reason.NO_LEADER,
                    "no leader is known among " + shard.voters());
        }
        Advertisement leaders = hosts.of(shard.leader());
        if (leaders != null && leaders.directory() == null) {
            return move(
                    shard,
                    ShardStatus.Reason.NO_DIRECTORY,
                    "its leader " + shard.leader() + " runs no replica of the directory");
        }
        ShardStatus.Reason reason = report.reason();
        if (report.version() != layout.version() || reason == null) {
            return move(shard, ShardStatus.Reason.QUEUED, "its leader has yet to report");
        }
        if (reason == ShardStatus.Reason.DISK_LOST) {
            for (NodeId node : shard.wanted()) {
                if (hasOtherDisk(node, layout)) {
                    return otherDisk(shard, node, layout);
                }
            }
        }
        return move(shard, reason, report.detail() + progress(shard));
    }

    /**
     * Counts voters, so that an election raises no alarm. Disconnected hosts do not count against a
     * leader that can report, because it may reach hosts that this one does not.
     */
    private ShardStatus.@Nullable Move withoutQuorum(ShardStatus.Shard shard, Layout layout) {
        boolean hasLeader = current && shard.leader() != null && hosts.of(shard.leader()) != null;
        List<NodeId> absent = new ArrayList<>();
        List<NodeId> lost = new ArrayList<>();
        for (NodeId voter : shard.voters()) {
            Advertisement theirs = hosts.of(voter);
            if (theirs == null && !hasLeader) {
                absent.add(voter);
            } else if (theirs != null
                    && theirs.lost().contains(shard.number())
                    && !restored
                    && !hasOtherDisk(voter, layout)) {
                lost.add(voter);
            }
        }
        if (2 * (absent.size() + lost.size()) < shard.voters().size()) {
            return null;
        }
        String detail =
                "no quorum of its voters "
                        + shard.voters()
                        + (lost.isEmpty()
                                ? " is connected"
                                : " runs; the replicas on " + lost + " are halted or empty")
                        + (absent.isEmpty() ? "" : "; " + absent + " are missing");
        return move(shard, ShardStatus.Reason.NO_LEADER, detail);
    }

    List<ShardStatus.Copy> copies() {
        List<ShardStatus.Copy> copies = new ArrayList<>();
        for (NodeId node : hosts.connected()) {
            Advertisement theirs = hosts.of(node);
            if (theirs != null && theirs.totalBytes() > 0) {
                copies.add(
                        new ShardStatus.Copy(
                                theirs.shard(),
                                settings.names().group(theirs.shard()),
                                node,
                                theirs.copiedBytes(),
                                theirs.totalBytes()));
            }
        }
        return List.copyOf(copies);
    }

    private String progress(ShardStatus.Shard shard) {
        StringBuilder text = new StringBuilder();
        for (NodeId node : shard.wanted()) {
            Advertisement theirs = hosts.of(node);
            if (theirs != null && theirs.isDownloading(shard.number())) {
                text.append(
                        String.format(
                                Locale.ROOT,
                                "; %s has %,d of %,d bytes",
                                node,
                                theirs.copiedBytes(),
                                theirs.totalBytes()));
            }
        }
        return text.toString();
    }

    /**
     * Finds a voter with another disk or a failure. Its host must tell of that, because a leader
     * reports only changes of members.
     */
    private ShardStatus.@Nullable Move brokenReplica(ShardStatus.Shard shard, Layout layout) {
        for (NodeId voter : shard.voters()) {
            Advertisement theirs = hosts.of(voter);
            if (hasOtherDisk(voter, layout)) {
                return otherDisk(shard, voter, layout);
            }
            if (theirs != null && theirs.failing().contains(shard.number())) {
                return move(
                        shard,
                        ShardStatus.Reason.REFUSED,
                        MoveRules.failing(voter, theirs, shard.number()));
            }
        }
        return null;
    }

    private ShardStatus.Move otherDisk(ShardStatus.Shard shard, NodeId node, Layout layout) {
        return hosts.isRecovered(node, layout)
                ? move(shard, ShardStatus.Reason.RESTORED, MoveRules.recovered(node))
                : move(shard, ShardStatus.Reason.DISK_LOST, MoveRules.lostDisk(node));
    }

    private boolean hasLostDisk(NodeId node, Layout layout) {
        return hasOtherDisk(node, layout) && !hosts.isRecovered(node, layout);
    }

    private boolean hasOtherDisk(NodeId node, Layout layout) {
        return !restored
                && layout.host(node) != null
                && hosts.of(node) != null
                && !hosts.isAdmitted(node, layout);
    }

    private String notFounded(int shard) {
        DirectoryState known = Objects.requireNonNull(state);
        List<NodeId> missing =
                known.founders(shard).stream()
                        .filter(founder -> !hosts.isAdmitted(founder, known.founding()))
                        .toList();
        return "it has not had a leader yet"
                + (missing.isEmpty()
                        ? ""
                        : "; its first hosts " + missing + " are down, or have lost their disks");
    }

    private static ShardStatus.Move move(
            ShardStatus.Shard shard, ShardStatus.Reason reason, String detail) {
        return new ShardStatus.Move(
                shard.number(),
                shard.group(),
                shard.wanted().isEmpty()
                        ? List.of()
                        : Nodes.without(shard.voters(), shard.wanted()),
                Nodes.without(shard.wanted(), shard.voters()),
                reason,
                detail);
    }

    private List<ShardStatus.Host> shares(Layout layout, List<ShardStatus.Shard> shards) {
        Map<NodeId, Integer> wanted = new HashMap<>();
        Map<NodeId, Integer> voting = new TreeMap<>();
        Map<NodeId, Integer> leading = new HashMap<>();
        layout.hosts().forEach(listed -> voting.put(listed.node(), 0));
        for (ShardStatus.Shard shard : shards) {
            shard.wanted().forEach(node -> wanted.merge(node, 1, Integer::sum));
            shard.voters().forEach(node -> voting.merge(node, 1, Integer::sum));
            if (shard.leader() != null) {
                leading.merge(shard.leader(), 1, Integer::sum);
            }
        }
        List<ShardStatus.Host> shares = new ArrayList<>();
        voting.forEach(
                (node, replicas) -> {
                    Layout.Host listed = layout.host(node);
                    shares.add(
                            new ShardStatus.Host(
                                    node,
                                    listed == null ? "" : listed.zone(),
                                    listed != null,
                                    hosts.connected().contains(node),
                                    wanted.getOrDefault(node, 0),
                                    hasLostDisk(node, layout) ? 0 : replicas,
                                    leading.getOrDefault(node, 0)));
                });
        return shares;
    }

    /**
     * Returns this host's findings. Only the directory's leader reports the set as a whole, so that
     * hosts do not repeat it.
     */
    List<HostFinding> findings(NodeId self) {
        ShardStatus status = status();
        String set = "shard set '" + status.name() + "'";
        List<HostFinding> findings = new ArrayList<>();
        if (state != null && state.layout().replicas() != settings.replicas()) {
            findings.add(
                    HostFinding.warning(
                            CHECK,
                            "%s keeps the %d replicas that it was created with, but this host is configured for %d"
                                    .formatted(set, status.replicas(), settings.replicas()),
                            "Correct the setting. The number of replicas cannot change."));
        }
        if (!current || self.equals(status.directory().leader())) {
            Map<ShardStatus.Reason, List<ShardStatus.Move>> blocked = new TreeMap<>();
            status.moves().stream()
                    .filter(move -> move.reason().isBlocked())
                    .forEach(
                            m ->
                                    blocked.computeIfAbsent(m.reason(), r -> new ArrayList<>())
                                            .add(m));
            blocked.forEach(
                    (reason, moves) -> {
                        ShardStatus.Move first = moves.get(0);
                        String message =
                                "%s has %d waiting %s (%s), such as %s: %s"
                                        .formatted(
                                                set,
                                                moves.size(),
                                                moves.size() == 1 ? "group" : "groups",
                                                reason,
                                                first.group(),
                                                first.detail());
                        findings.add(
                                HostFinding.warning(CHECK, message, reason.remedy())
                                        .inGroup(first.group()));
                    });
        }
        if (findings.isEmpty()) {
            findings.add(
                    HostFinding.ok(CHECK, set + " has " + status.moves().size() + " moves left"));
        }
        return findings;
    }
}
