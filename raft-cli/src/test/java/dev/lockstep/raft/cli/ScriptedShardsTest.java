package dev.lockstep.raft.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs the commands against a scripted node, for states that real hosts pass too quickly. */
class ScriptedShardsTest {
    private final List<String> posts = new CopyOnWriteArrayList<>();
    private volatile String before = set("s", 1, "n1");
    private volatile String after = before;
    private HttpServer server;

    @BeforeEach
    void start() throws IOException {
        server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        serve("/v1/node", () -> "{'node':'n1','cluster':'c','version':'0.11.0'}");
        serve(
                "/v1/cluster",
                () ->
                        "{'groups':2,'nodes':[{'node':'n1','state':'UP'}],'unreportedGroups':[],'unaskedNodes':[]}");
        serve("/v1/groups", () -> "{'total':2,'groups':[{'group':'other'},{'group':'s-0-of-1'}]}");
        serve(
                "/v1/group",
                () ->
                        "{'status':{'node':'n1','leader':'n1','role':'LEADER','members':{'committed':true,'voters':['n1'],'outgoing':[],'learners':[],'witnesses':[]}},'peers':[]}");
        serve(
                "/v1/shards",
                () -> "{'node':'n1','sets':[" + (posts.isEmpty() ? before : after) + "]}");
        serve(
                "/v1/shards/hosts",
                () ->
                        "{'set':'s','version':2,'formerHosts':['n1'],'replicas':{'n2':1},'leaders':{},'changes':[]}");
        server.start();
    }

    @AfterEach
    void stop() {
        server.stop(0);
    }

    @Test
    @Tag("slow")
    void settledStatusFromBeforeTheListIsNotASuccess() {
        Run run = run("shards hosts n2 --timeout 1s").fails(6, "moves continue", "Stop no host");
        assertThat(run.out()).contains("To reverse it: lockstep shards hosts n1 --set s");
    }

    @Test
    void listThatAnotherRequestReplacedIsNotASuccess() {
        after = set("s", 3, "n3");
        run("shards hosts n2").fails(3, "has since set the hosts to n3");
    }

    @Test
    void jsonHasThePlanAndTheSettledStatus() {
        after = set("s", 2, "n2");
        Run run = run("shards hosts n2 --json").prints("formerHosts");
        assertThat(run.json().getAsJsonObject("status").get("settled").getAsBoolean()).isTrue();
    }

    @Test
    void noWaitWarnsAgainstStoppingAHost() {
        run("shards hosts n2 --no-wait").prints("Stop no host");
    }

    @Test
    void setMustBeUnambiguous() {
        before = set("s", 1, "n1") + "," + set("t", 1, "n1");
        run("shards hosts n2").fails(2, "(s, t); use --set");
        run("shards status --all-shards").prints("s-0-of-1", "t-directory");
        before = "";
        run("shards hosts n2").fails(3, "n1 runs no shard set");
        assertThat(posts).isEmpty();
    }

    @Test
    void allGroupsLeavesOutTheShards() {
        Run run = run("transfer n1 --all-groups").prints("other: n1 is the leader");
        assertThat(run.out()).doesNotContain("s-0-of-1");
        assertThat(run.err()).contains("left out");
    }

    private static String set(String name, int version, String host) {
        String members = "'wanted':[],'voters':[],'learners':[]";
        return ("{'name':'%1$s','version':%2$d,'current':true,'settled':true,'moves':[],"
                        + "'hosts':[{'node':'%3$s','zone':'','listed':true}],"
                        + "'shards':[{'number':0,'group':'%1$s-0-of-1',%4$s}],"
                        + "'directory':{'number':-1,'group':'%1$s-directory',%4$s}}")
                .formatted(name, version, host, members);
    }

    private void serve(String path, Supplier<String> json) {
        server.createContext(
                path,
                exchange -> {
                    exchange.getRequestBody().readAllBytes();
                    if (exchange.getRequestMethod().equals("POST")) {
                        posts.add(path);
                    }
                    byte[] body = json.get().replace('\'', '"').getBytes(StandardCharsets.UTF_8);
                    exchange.sendResponseHeaders(200, body.length);
                    exchange.getResponseBody().write(body);
                    exchange.close();
                });
    }

    private Run run(String words) {
        return Run.of(Map.of(), words, "-e", "localhost:" + server.getAddress().getPort());
    }
}
