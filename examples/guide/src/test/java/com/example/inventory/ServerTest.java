package com.example.inventory;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import dev.lockstep.raft.testkit.cluster.RaftCluster;
import dev.lockstep.raft.testkit.cluster.ReplicatedGroup;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The tutorial's server on each node of a simulated cluster, with a client that retries. */
@Tag("slow")
class ServerTest {
    private static final HttpClient HTTP = HttpClient.newHttpClient();

    @AutoClose private final RaftCluster cluster = RaftCluster.simulated(3, 1);
    private final ReplicatedGroup<Inventory> inventory = cluster.open("inventory", Inventory::new);
    private final String leader = inventory.leader();
    private final String follower = Faults.otherThan(cluster, leader);
    private final Map<String, HttpServer> servers = new HashMap<>();

    @BeforeEach
    void serveFiveApples() throws Exception {
        serve(leader);
        serve(follower);
        assertThat(send(follower, "POST", "/apple", "5")).isEqualTo("200 5");
    }

    @AfterEach
    void stopServers() {
        servers.values().forEach(http -> http.stop(0));
    }

    @Test
    void confirmationThatIsRepeatedAfterA504Succeeds() throws Exception {
        assertThat(send(follower, "POST", "/apple?o1", "2")).isEqualTo("200 3");
        loseNextResponse();
        assertThat(send(follower, "PUT", "/o1", "")).startsWith("504");
        assertThat(send(leader, "PUT", "/o1", "")).isEqualTo("200 3");

        cluster.heal();
        inventory
                .on(follower)
                .read(Inventory.CODECS.queries().encode(new Inventory.Count("")))
                .join();
        inventory.on(follower).snapshot().join();
        cluster.kill(follower);
        cluster.start(follower);
        serve(follower);
        cluster.skip(Duration.ofMinutes(1));
        assertThat(send(follower, "PUT", "/o1", "")).isEqualTo("200 3");
    }

    @Test
    void reservationThatIsRepeatedAfterA504TakesStockOnce() throws Exception {
        loseNextResponse();
        assertThat(send(follower, "POST", "/apple?o1", "2")).startsWith("504");
        assertThat(send(leader, "POST", "/apple?o1", "2")).isEqualTo("400 ALREADY_RESERVED");
        assertThat(send(leader, "PUT", "/o1", "")).isEqualTo("200 3");

        assertThat(send(leader, "POST", "/apple?o1", "2")).isEqualTo("400 ALREADY_RESERVED");
        assertThat(send(leader, "GET", "/apple", "")).isEqualTo("200 3");
    }

    @Test
    void expiredOrderIsNeverConfirmed() throws Exception {
        assertThat(send(follower, "POST", "/apple?o1", "2")).isEqualTo("200 3");
        inventory.skipToNextDeadline();
        assertThat(send(follower, "PUT", "/o1", "")).isEqualTo("400 NOT_RESERVED");
        assertThat(send(leader, "PUT", "/o1", "")).isEqualTo("400 NOT_RESERVED");
        assertThat(send(leader, "GET", "/apple", "")).isEqualTo("200 5");
    }

    @Test
    void requestIsAppliedOnceIfTheLeaderFails() throws Exception {
        Faults.afterAppends(cluster, inventory.on(follower), 1, () -> cluster.isolate(leader));
        assertThat(send(follower, "POST", "/apple", "1")).isEqualTo("200 6");
        assertThat(send(follower, "GET", "/apple", "")).isEqualTo("200 6");
        assertThat(inventory.leader()).isNotEqualTo(leader);
    }

    /** Cuts the follower off once the leader has its next command, which the others then commit. */
    private void loseNextResponse() {
        Faults.afterAppends(cluster, inventory.on(leader), 1, () -> cluster.isolate(follower));
    }

    private void serve(String node) throws IOException {
        var address = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
        HttpServer http = HttpServer.create(address, 0);
        http.createContext("/", new Server(inventory.on(node))::handle);
        http.start();
        HttpServer previous = servers.put(node, http);
        if (previous != null) {
            previous.stop(0);
        }
    }

    private String send(String node, String method, String path, String body) throws Exception {
        InetSocketAddress at = servers.get(node).getAddress();
        URI uri =
                new URI("http", null, at.getHostString(), at.getPort(), "/", null, null)
                        .resolve(path);
        var request =
                HttpRequest.newBuilder(uri)
                        .method(method, HttpRequest.BodyPublishers.ofString(body));
        var response = HTTP.send(request.build(), HttpResponse.BodyHandlers.ofString());
        return response.statusCode() + " " + response.body().strip();
    }
}
