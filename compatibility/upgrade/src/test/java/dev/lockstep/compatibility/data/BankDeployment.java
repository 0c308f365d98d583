package dev.lockstep.compatibility.data;

import static java.util.concurrent.TimeUnit.SECONDS;
import static java.util.stream.Collectors.joining;

import com.sun.net.httpserver.HttpServer;
import dev.lockstep.raft.client.RaftClient;
import dev.lockstep.raft.harness.client.Await;
import dev.lockstep.raft.model.Payload;
import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Method;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.channels.Channels;
import java.nio.channels.Pipe;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeoutException;

/** The servers of the bank example, on threads of this process, and a payout service. */
final class BankDeployment extends Deployment {
    static final List<String> NODES = List.of("n1", "n2", "n3", "n4", "n5");

    private final InputStream standardInput = System.in;
    private final List<FutureTask<Object>> servers = new ArrayList<>();
    private final Set<String> paid = new ConcurrentSkipListSet<>();
    private final HttpServer payoutService;
    private volatile boolean paysOut;
    private Pipe input;
    private RaftClient client;

    BankDeployment(Path directory, String cluster) throws IOException {
        super(directory, cluster);
        payoutService =
                HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        payoutService.createContext(
                "/",
                exchange -> {
                    boolean pays = paysOut;
                    if (pays) {
                        paid.add(exchange.getRequestHeaders().getFirst("Idempotency-Key"));
                    }
                    exchange.sendResponseHeaders(pays ? 200 : 503, -1);
                    exchange.close();
                });
        payoutService.start();
    }

    @Override
    String perform(String verb, String arguments) throws Exception {
        String[] words = arguments.split(" ", 2);
        switch (verb) {
            case "start" -> start(arguments.split(" ", -1));
            case "stop" -> stop();
            case "accept-payouts" -> paysOut = true;
            case "await-payments" -> {
                awaitEmptyQueue(words[0], "TRANSFER");
                if (paysOut) {
                    awaitEmptyQueue(words[0], "PAYOUT");
                }
            }
            default -> {
                return switch (verb) {
                    case "paid" -> paid.toString();
                    case "read" -> read(words[0], words[1]);
                    case "propose" -> propose(words[0], words[1]);
                    default -> throw new IllegalArgumentException("unknown step " + verb);
                };
            }
        }
        return "";
    }

    private void start(String[] nodes) throws IOException, ReflectiveOperationException {
        input = Pipe.open(); // a server stops when its standard input ends
        System.setIn(Channels.newInputStream(input.source()));
        Method main =
                Class.forName("dev.lockstep.examples.bank.BankServer")
                        .getMethod("main", String[].class);
        main.setAccessible(true);
        String[] seeds = NODES.stream().map(n -> address("client-" + n)).toArray(String[]::new);
        for (String node : nodes) {
            String[] arguments = {
                node,
                directory.resolve(node).toString(),
                NODES.stream().map(peer -> peer + "=" + address(peer)).collect(joining(",")),
                String.join(",", seeds),
                "http://localhost:" + payoutService.getAddress().getPort()
            };
            Callable<Object> server = () -> main.invoke(null, (Object) arguments);
            servers.add(new FutureTask<>(server));
            new Thread(servers.get(servers.size() - 1), node).start();
        }
        client =
                RaftClient.builder()
                        .cluster(cluster)
                        .seeds(seeds)
                        .timeout(Await.DEFAULT_TIMEOUT)
                        .build();
    }

    private String read(String shard, String query) {
        return client.group(shard).read(Payload.of(query)).join().asString();
    }

    /** Every command of the bank is idempotent, so one with an unknown outcome is repeated. */
    private String propose(String shard, String command) throws InterruptedException {
        return Await.value(
                Await.DEFAULT_TIMEOUT,
                () -> "no result of " + command,
                () ->
                        client.group(shard)
                                .propose(Payload.of(command))
                                .handle(
                                        (result, failure) ->
                                                result == null ? null : result.asString())
                                .join());
    }

    private void awaitEmptyQueue(String shard, String kind) throws InterruptedException {
        String query = "ListUnfinished {\"kind\":\"" + kind + "\",\"afterKey\":\"\"}";
        Await.until(() -> read(shard, query), () -> read(shard, query).contains("[]"));
    }

    @Override
    void stop() throws IOException {
        if (servers.isEmpty()) {
            return;
        }
        client.close();
        input.sink().close();
        try {
            for (FutureTask<Object> server : servers) {
                server.get(60, SECONDS);
            }
        } catch (ExecutionException | InterruptedException | TimeoutException e) {
            throw new IOException("a server has failed", e);
        } finally {
            servers.clear();
            System.setIn(standardInput);
            input.source().close();
        }
    }

    @Override
    public void close() throws IOException {
        payoutService.stop(0);
        super.close();
    }
}
