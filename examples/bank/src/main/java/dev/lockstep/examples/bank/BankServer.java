package dev.lockstep.examples.bank;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import dev.lockstep.raft.client.ClientServer;
import dev.lockstep.raft.client.RaftClient;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.spi.RaftListener;
import dev.lockstep.raft.storage.FileStorage;
import dev.lockstep.raft.transport.netty.NettyTransport;
import io.github.resilience4j.circuitbreaker.CircuitBreaker;
import java.io.IOException;
import java.io.OutputStream;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** One host. It prints the shards that it comes to lead, and stops when its input is closed. */
final class BankServer implements RaftListener {
    private static final Logger LOG = LoggerFactory.getLogger(BankServer.class);

    @Override
    public void leadershipTaken(GroupId group, long term) {
        System.out.println(group.name());
    }

    public static void main(String[] args) throws IOException {
        if (args.length != 5 || !Placement.HOSTS.contains(args[0])) {
            System.err.println(
                    "usage: BankServer n1..n5 DIRECTORY PEERS CLIENT_ADDRESSES PAYOUT_URL");
            System.exit(2);
        }
        String node = args[0];
        Path directory = Path.of(args[1]);
        String cluster = Migration.clusterOf(directory);
        String[] seeds = args[3].split(",", -1);
        String address = seeds[Placement.HOSTS.indexOf(node)];
        PayoutService service = PayoutService.at(URI.create(args[4]));
        CircuitBreaker breaker = PayoutSaga.newBreaker(Duration.ofSeconds(1));
        breaker.getEventPublisher().onStateTransition(event -> LOG.warn("{}", event));
        RaftHost.Builder builder =
                RaftHost.builder()
                        .cluster(cluster)
                        .node(node)
                        .peers(args[2].split(",", -1))
                        .storage(FileStorage.in(directory.resolve("raft")))
                        .transport(NettyTransport.plaintext())
                        .listener(new BankServer());

        // A host has only three of the shards, so it uses the remote client to reach them all.
        try (HostedShards shards = new HostedShards();
                RaftHost host = builder.start();
                ClientServer server = ClientServer.builder().listen(address).start(host);
                RaftClient client = RaftClient.builder().cluster(cluster).seeds(seeds).build()) {
            Bank bank = new Bank(client::group);
            PayoutSaga payouts = new PayoutSaga(bank, service, breaker);
            List<QueueWorker> workers =
                    shards.open(host, directory, new TransferCoordinator(bank), payouts);
            LOG.info("Serving on {}", server.address());
            // With a thread for each worker, a slow payout service delays no transfer.
            ScheduledExecutorService threads = Executors.newScheduledThreadPool(workers.size());
            try {
                for (QueueWorker worker : workers) {
                    var unused = threads.scheduleWithFixedDelay(worker::poll, 0, 50, MILLISECONDS);
                }
                System.in.transferTo(OutputStream.nullOutputStream());
            } finally {
                threads.shutdownNow();
            }
        }
    }
}
