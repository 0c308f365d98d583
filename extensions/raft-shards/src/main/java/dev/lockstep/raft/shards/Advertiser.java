package dev.lockstep.raft.shards;

import dev.lockstep.raft.model.Configuration;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.model.SnapshotTransfer;
import dev.lockstep.raft.node.GroupReport;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Keeps this host's {@link Advertisement} up to date. Confined to the loop. */
final class Advertiser {
    private final RaftHost host;
    private final ShardSettings settings;
    private final LocalShards shards;
    private final ControlLoop loop;
    private String advertised = "";
    private @Nullable LocalShard sampled;
    private long sampledNanos;
    private @Nullable SnapshotTransfer download;

    Advertiser(RaftHost host, ShardSettings settings, LocalShards shards, ControlLoop loop) {
        this.host = host;
        this.settings = settings;
        this.shards = shards;
        this.loop = loop;
    }

    void advertise(boolean hasData, Directory directory, @Nullable LocalShard offered) {
        sample(offered);
        // The offered shard is first, because it gives way to the next only if it is listed.
        List<Integer> full =
                limit(
                        Stream.concat(Stream.ofNullable(offered), shards.all().stream())
                                .filter(this::lacksSpace)
                                .map(local -> local.number));
        List<Integer> failing =
                limit(
                        Stream.concat(
                                shards.failing(Advertisement.MAX_FAILING).stream(), full.stream()));
        Advertisement next =
                new Advertisement(
                        settings.names().count(),
                        settings.replicas(),
                        host.identity().incarnation(),
                        hasData,
                        incarnation(directory.group()),
                        offered == null ? -1 : offered.number,
                        offered == null ? null : incarnation(offered.group),
                        failing,
                        shards.all().stream().anyMatch(Advertiser::isStoredVoter),
                        full,
                        download == null ? 0 : download.transferredBytes(),
                        download == null ? 0 : download.totalBytes(),
                        lost(directory.state()));
        String text = next.encode();
        if (!text.equals(advertised)) {
            try {
                host.advertise(settings.names().attribute(), text);
            } catch (IllegalArgumentException tooLong) {
                host.advertise(settings.names().attribute(), next.encodeRequired());
            }
            advertised = text;
        }
    }

    private List<Integer> lost(@Nullable DirectoryState state) {
        if (state == null || state.count() != settings.names().count()) {
            return List.of();
        }
        return limit(
                shards.all().stream()
                        .filter(
                                local ->
                                        !local.leaving
                                                && (local.group.status().role() == Role.HALTED
                                                        || local.isSpare()))
                        .map(local -> local.number)
                        .filter(
                                shard ->
                                        state.report(shard) != null
                                                && state.voters(shard).contains(loop.self())));
    }

    /**
     * Reads the download's progress only once per election timeout, because every change is sent to
     * all hosts.
     */
    private void sample(@Nullable LocalShard offered) {
        if (!Objects.equals(offered, sampled)) {
            sampled = offered;
            sampledNanos = loop.nowNanos();
            download = null;
        } else if (offered != null && loop.nowNanos() - sampledNanos >= loop.timeoutNanos()) {
            sampledNanos = loop.nowNanos();
            loop.then(
                    offered.group.report(),
                    () -> {},
                    report -> sampled(offered, report),
                    cause -> {});
        }
    }

    private void sampled(LocalShard local, GroupReport report) {
        if (local.equals(sampled)) {
            download =
                    report.snapshotTransfers().stream()
                            .filter(transfer -> transfer.to().equals(loop.self()))
                            .findFirst()
                            .orElse(null);
        }
    }

    /**
     * Returns whether a download lacks space. A new replica sends no copy, so its failure is that
     * of its download.
     */
    private boolean lacksSpace(LocalShard local) {
        return loop.managed().copyFailure(local.name()).isPresent() && local.awaitsVote();
    }

    /**
     * Returns whether a replica is a stored voter. One that is still loading counts, so that its
     * host never looks wiped.
     */
    private static boolean isStoredVoter(LocalShard local) {
        Configuration known = local.group.members();
        return local.origin == LocalShard.Origin.STORED
                && local.group
                        .localReplica()
                        .map(self -> known != null && known.membership().isVoter(self))
                        .orElse(true);
    }

    private static List<Integer> limit(Stream<Integer> numbers) {
        return numbers.distinct().limit(Advertisement.MAX_FAILING).toList();
    }

    private static @Nullable UUID incarnation(RaftGroup group) {
        return group.status().role() == Role.HALTED
                ? null
                : group.localReplica().map(ReplicaId::incarnation).orElse(null);
    }
}
