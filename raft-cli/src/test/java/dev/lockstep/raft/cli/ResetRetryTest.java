package dev.lockstep.raft.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.IntFunction;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Resets n1 on a scripted node, whose reports depend on the number of changes requested so far. */
class ResetRetryTest {
    private static final String RESET = "/v1/reset";
    private static final String TRANSFER = "/v1/transfer";

    private final List<String> posts = new CopyOnWriteArrayList<>();
    private volatile IntFunction<String> group = posted -> report("n2", "LEADER", 1, "n2");
    private volatile String ownReplica = report("n1", "FOLLOWER", 1, "n2");
    private volatile int refusals = 1;
    private HttpServer server;

    @BeforeEach
    void start() throws IOException {
        server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.createContext("/", this::respond);
        server.start();
    }

    @AfterEach
    void stop() {
        server.stop(0);
    }

    @Test
    void refusalWithoutAnElectionIsFinal() {
        reset().fails(3, "the voters lag");
        assertThat(posts).containsExactly(RESET);
    }

    @Test
    void refusalIsRetriedOnceForEachElection() {
        group = posted -> report("n2", "LEADER", 1 + Math.min(posted, 2), "n2");
        refusals = 9;
        assertThat(reset().fails(3, "the voters lag").err()).doesNotContain("keep changing");
        assertThat(posts).containsExactly(RESET, RESET, RESET);
    }

    @Test
    void endlessElectionsAreReportedWithTheLastRefusal() {
        group = posted -> report("n2", "LEADER", 1 + posted, "n2");
        refusals = Integer.MAX_VALUE;
        reset("--timeout=500ms").fails(3, "keep changing", "the voters lag");
    }

    /** A halted replica may have a higher term from another history. */
    @ParameterizedTest
    @CsvSource({"CANDIDATE, 2, 0", "LEADER, 2, 0", "LEADER, 1, 3", "HALTED, 2, 3"})
    void electionThatOnlyTheNodeKnowsOfIsRetried(String role, int term, int exit) {
        ownReplica = report("n1", role, term, "n1");
        assertThat(reset().exit()).isEqualTo(exit);
    }

    @Test
    void followersReportIsNotTakenForALostQuorum() {
        group = posted -> report("n2", "FOLLOWER", 1 + posted, posted == 0 ? "n1" : "n3");
        refusals = 0;
        reset().prints("n1 was reset");
        assertThat(posts).containsExactly(TRANSFER, RESET);
    }

    @Test
    void transferThatAnotherOneOvertookIsRetried() {
        group = posted -> report("n2", "FOLLOWER", 1 + posted, posted == 0 ? "n1" : "n3");
        reset().prints("n1 was reset");
        assertThat(posts).containsExactly(TRANSFER, RESET);
    }

    @Test
    void leaderThatReachesNoQuorumKeepsItsLeadership() {
        String halfOfFour =
                report("n1", "LEADER", 1, "n1")
                        .replace("'n3']", "'n3','n4']")
                        .replace(
                                "'peers':[]",
                                "'peers':[{'node':'n2','reachable':true},{'node':'n3','reachable':true}]");
        group = posted -> halfOfFour;
        reset().fails(3, "no quorum without it");
        assertThat(posts).isEmpty();
    }

    private Run reset(Object... more) {
        int port = server.getAddress().getPort();
        return Run.of(Map.of(), "reset n1 -g g --no-wait -e localhost:" + port, more);
    }

    private static String report(String node, String role, int term, String leader) {
        return ("{'status':{'node':'%s','role':'%s','term':%d,'leader':'%s','members':"
                        + "{'committed':true,'voters':['n1','n2','n3'],'outgoing':[]}},'peers':[]}")
                .formatted(node, role, term, leader);
    }

    private void respond(HttpExchange exchange) throws IOException {
        exchange.getRequestBody().readAllBytes();
        String path = exchange.getRequestURI().getPath();
        boolean refused = false;
        if (exchange.getRequestMethod().equals("POST")) {
            posts.add(path);
            refused = posts.size() <= refusals;
        }
        String json =
                switch (path) {
                    case "/v1/node" -> "{'cluster':'c','version':'0.11.0','node':'n1'}";
                    case "/v1/cluster" -> "{'groups':1,'nodes':[{'node':'n1'}]}";
                    case "/v1/group" ->
                            exchange.getRequestURI().getQuery().contains("for=")
                                    ? ownReplica
                                    : group.apply(posts.size());
                    default -> refused ? "{'outcome':'NOT_DONE','message':'the voters lag'}" : "{}";
                };
        byte[] body = json.replace('\'', '"').getBytes(StandardCharsets.UTF_8);
        exchange.getResponseHeaders().add("Content-Type", "application/json");
        exchange.sendResponseHeaders(refused ? 409 : 200, body.length);
        exchange.getResponseBody().write(body);
        exchange.close();
    }
}
