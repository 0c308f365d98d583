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

/** The ledgers and workers of one host. Close it after the host. */
final class HostedShards implements Closeable {
    private final List<Ledger> ledgers = new ArrayList<>();

    /** Opens the host's replicas and returns their workers, which the caller must poll. */
    List<QueueWorker> open(
            RaftHost host, Path directory, TransferCoordinator transfers, PayoutSaga payouts)
            throws IOException {
        List<QueueWorker> workers = new ArrayList<>();
        for (String shard : Placement.SHARDS) {
            List<NodeId> voters = Placement.hostsOf(shard);
            if (voters.contains(host.identity().node())) {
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

    @Override
    public void close() {
        ledgers.forEach(Ledger::close);
    }
}
