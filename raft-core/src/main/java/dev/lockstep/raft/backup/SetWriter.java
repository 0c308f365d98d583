package dev.lockstep.raft.backup;

import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.node.Backup;
import dev.lockstep.raft.node.BackupSet;
import dev.lockstep.raft.node.ClusterGroups;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.runtime.backup.BackupManifest;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Writes one set of all groups that a host stores, open or not. */
final class SetWriter {
    /** Bounds the snapshots that are being taken or held open. */
    private static final int MAX_IN_FLIGHT = 4;

    /** Keeps one stuck state machine from ending the backups of all groups. */
    private static final long SNAPSHOT_TIMEOUT_HOURS = 6;

    private final RaftHost host;
    private final BackupPolicy policy;
    private final Consumer<String> onFailure;
    private final ClusterGroups cluster;
    private final MovingReplicas moving;
    private final Deque<Request> inFlight = new ArrayDeque<>();
    private final Map<GroupId, UUID> saved = new HashMap<>();
    private @Nullable String firstFailure;

    /** The histories of the saved groups and, unless the set is complete, the reason. */
    record Result(Map<GroupId, UUID> saved, @Nullable String failure) {}

    private record Request(RaftGroup group, CompletableFuture<Backup> backup) {}

    /** Reports the first failed group at once: without a quorum, a whole run can take long. */
    SetWriter(
            RaftHost host,
            BackupPolicy policy,
            Set<GroupId> savedBefore,
            Consumer<String> onFailure)
            throws InterruptedException {
        this.host = host;
        this.policy = policy;
        this.onFailure = onFailure;
        // Asked first, so that a group that is created during the run does not count as lacking.
        cluster = host.clusterGroups();
        moving = new MovingReplicas(host, cluster, savedBefore);
    }

    /** Writes the set, and continues after a group that cannot supply a backup. */
    Result write(Path directory) throws IOException, InterruptedException {
        Set<GroupId> groups = new HashSet<>();
        // Listed before and after the open ones, because a group may open or close in between.
        host.unopened().forEach(replica -> groups.add(replica.group()));
        host.groups().forEach(group -> groups.add(group.id()));
        host.unopened().forEach(replica -> groups.add(replica.group()));
        try (BackupSet set = BackupSet.open(directory, host.identity().cluster(), groups)) {
            policy.except().forEach(set::leaveOut);
            for (GroupId id : set.missing()) {
                request(set, id);
                if (inFlight.size() == MAX_IN_FLIGHT) {
                    saveNext(set);
                }
            }
            while (!inFlight.isEmpty()) {
                saveNext(set);
            }
            if (firstFailure != null) {
                int missing = set.missing().size();
                return new Result(
                        saved,
                        "%d of %d groups were not saved; %s"
                                .formatted(missing, missing + saved.size(), firstFailure));
            }
            if (saved.isEmpty()) {
                return new Result(
                        saved,
                        "this host has no group with state to save, or its replicas are still"
                                + " arriving. If it is a witness or a"
                                + " standby, schedule backups on the other hosts only");
            }
            set.complete(whatIsLacking());
            return new Result(saved, null);
        } finally {
            inFlight.forEach(request -> abandon(request.backup()));
        }
    }

    /** Names the groups that only other hosts can save, and the hosts that may have more. */
    private List<String> whatIsLacking() {
        List<String> warnings = new ArrayList<>();
        cluster.hosts()
                .forEach(
                        (group, nodes) -> {
                            if (!saved.containsKey(group) && !policy.except().contains(group)) {
                                List<NodeId> others = moving.otherHosts(group);
                                warnings.add(
                                        BackupManifest.lacksWarning(
                                                group, others.isEmpty() ? nodes : others));
                            }
                        });
        if (!cluster.silent().isEmpty()) {
            warnings.add(
                    "the set may lack groups of "
                            + cluster.silent()
                            + ", which were unreachable or run a release that cannot list them");
        }
        return warnings;
    }

    private void request(BackupSet set, GroupId id) {
        RaftGroup group = host.group(id.name());
        if (group == null) {
            failed(set, id, "it is closed. Open it, remove it, or list it in backup.except");
        } else if (group.isPending() || moving.includes(id)) {
            set.leaveOut(id);
        } else {
            inFlight.add(new Request(group, group.backup()));
        }
    }

    private void saveNext(BackupSet set) throws IOException, InterruptedException {
        Request request = inFlight.element();
        GroupId id = request.group().id();
        try (Backup backup = request.backup().get(SNAPSHOT_TIMEOUT_HOURS, TimeUnit.HOURS)) {
            set.save(id, backup.stream(), policy.compress());
            saved.put(id, StoredSet.historyOf(set.file(id)));
        } catch (ExecutionException e) {
            if (e.getCause() instanceof NotDone refusal
                    && refusal.reason() == NotDone.Reason.WITNESS) {
                set.leaveOut(id);
            } else {
                failed(set, id, String.valueOf(e.getCause()));
            }
        } catch (TimeoutException e) {
            abandon(request.backup());
            failed(set, id, "its snapshot took more than " + SNAPSHOT_TIMEOUT_HOURS + " hours");
        }
        inFlight.remove();
    }

    private void failed(BackupSet set, GroupId group, String reason) {
        if (moving.includes(group)) { // it has left since the set was started
            set.leaveOut(group);
        } else if (firstFailure == null) {
            firstFailure = "group " + group + ": " + reason;
            onFailure.accept(firstFailure);
        }
    }

    private static void abandon(CompletableFuture<Backup> backup) {
        backup.cancel(false);
        CompletableFuture<Void> unused = backup.thenAccept(Backup::close);
    }
}
