package dev.lockstep.examples.bank;

import dev.lockstep.examples.bank.Payment.Kind;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The ledgers and workers of one host. Close it after the host. */
final class HostedShards implements Closeable {
    private static final Logger LOG = LoggerFactory.getLogger(HostedShards.class);

    private final List<Ledger> ledgers = new ArrayList<>();

    /** Opens the host's replicas and returns their workers, which the caller must poll. */
    List<QueueWorker> open(
            RaftHost host, Path directory, TransferCoordinator transfers, PayoutSaga payouts)
            throws IOException {
        for (String shard : misplaced(host)) {
            LOG.warn(
                    "This host stores {}, but the placement now puts it on {}. No data moves, so"
                            + " those hosts can found an empty twin of it. Restore the former host"
                            + " list, or use raft-shards, which moves shards",
                    shard,
                    Placement.hostsOf(shard));
        }
        List<QueueWorker> workers = new ArrayList<>();
        for (String shard : Placement.SHARDS) {
            List<NodeId> voters = Placement.hostsOf(shard);
            if (voters.contains(host.identity().node())) {
                Migration.convertStore(directory.resolve(shard));
                Ledger ledger = new Ledger(directory.resolve(shard));
                ledgers.add(ledger);
                RaftGroup group = host.open(shard, voters, ledger);
                List<QueueWorker> added =
                        List.of(
                                new QueueWorker(group, Kind.TRANSFER, transfers::resume),
                                new QueueWorker(group, Kind.PAYOUT, payouts::resume));
                added.forEach(group::addListener);
                workers.addAll(added);
            }
        }
        return workers;
    }

    /** Returns the stored shards that a changed host list has assigned to other hosts. */
    static List<String> misplaced(RaftHost host) {
        return host.unopened().stream()
                .map(replica -> replica.group().name())
                .filter(Placement.SHARDS::contains)
                .filter(shard -> !Placement.hostsOf(shard).contains(host.identity().node()))
                .toList();
    }

    @Override
    public void close() {
        ledgers.forEach(Ledger::close);
    }
}
