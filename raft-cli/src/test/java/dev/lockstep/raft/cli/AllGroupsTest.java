package dev.lockstep.raft.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonParser;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import dev.lockstep.raft.node.EmptyBackup;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs commands on several groups, and restores their backups, with two scripted nodes. */
class AllGroupsTest {
    private static final int PAGE_SIZE = 2;

    private final List<HttpServer> servers = new ArrayList<>();
    private final Map<String, String> roles =
            new ConcurrentSkipListMap<>(Map.of("a", "LEADER", "b", "LEADER", "c", "LEADER"));

    /** Requests that fail, as {@code NODE GROUP}. */
    private final Set<String> refused = ConcurrentHashMap.newKeySet();

    private final Set<String> truncated = ConcurrentHashMap.newKeySet();
    private final AtomicReference<String> removedAfterFirstPage = new AtomicReference<>();
    private final Set<String> groupQueries = ConcurrentHashMap.newKeySet();
    private volatile String moreStatus = ",'unreportedGroups':[],'unaskedNodes':[]";

    private volatile long history = 1;
    private String endpoints;
    private Path set;
    @TempDir Path directory;

    @BeforeEach
    void start() throws IOException {
        endpoints = serve("n1") + "," + serve("n2");
        set = directory.resolve("set");
    }

    @AfterEach
    void stop() {
        servers.forEach(server -> server.stop(0));
    }

    @Test
    @Tag("slow")
    void groupIsSavedFromAnotherNodeIfTheFirstFails() {
        refused.add("n1 a");
        truncated.add("n1 b");
        String out = backUp().prints("is complete").out();
        assertThat(out).containsPattern("a: .*from n2").containsPattern("b: .*from n2");
        restore(set).prints("group 'a'", "group 'b'", "group 'c'");
    }

    @Test
    @Tag("slow")
    void failedGroupIsNamedAndTheOthersAreSaved() {
        refused.addAll(List.of("n1 b", "n2 b"));
        Run run = run("backup --all-groups --json", set).fails(3, "group b", "incomplete");
        assertThat(run.json().getAsJsonArray("groups")).hasSize(2);
        assertThat(run.json().getAsJsonObject("failedGroups").keySet()).containsExactly("b");
        restore(set).fails(3, "no backup was saved of b");
        restore(file("a"), file("c")).fails(3, "no backup was saved of b");
        assertThat(directory.resolve("restored")).doesNotExist();
        restore(set, "--allow-incomplete").prints("no backup was saved of b", "Created");

        refused.clear();
        backUp().prints("a: kept", "b: saved", "is complete");
        backUp().fails(3, "already exists");
    }

    @Test
    void rerunRefusesAClusterThatWasCreatedAgain() {
        roles.put("b", "CLOSED");
        backUp().fails(3, "group b: it is closed");
        roles.put("b", "LEADER");
        history = 2;
        backUp().fails(3, "another cluster with the same name");
        assertThat(file("b")).doesNotExist();
    }

    @Test
    @Tag("slow")
    void closedGroupCanBeLeftOutExplicitly() {
        roles.put("b", "CLOSED");
        backUp().fails(3, "--except b");
        run("backup --all-groups --except b", set).prints("is complete");
        restore(set).prints("group b is left out");
    }

    @Test
    @Tag("slow")
    void groupOfADeadNodeIsNamed() {
        moreStatus = ",'unreportedGroups':['d'],'unaskedNodes':['n3']";
        backUp().fails(3, "group d", "n3 could not be asked");
        restore(set).fails(3, "no backup was saved of d");
    }

    @Test
    @Tag("slow")
    void nodeThatCouldNotBeAskedIsReportedAgainByTheRestore() {
        moreStatus = ",'unreportedGroups':[],'unaskedNodes':['n3']";
        assertThat(backUp().prints("is complete").err()).contains("n3 could");
        restore(set).prints("n3 could not be asked");
    }

    @Test
    void groupThatMovesToAnEarlierPageIsNotSkipped() {
        roles.put("d", "LEADER");
        removedAfterFirstPage.set("a");
        run("snapshot --all-groups --node n1").prints("b: n1", "c: n1", "d: n1");
    }

    @Test
    void commandGoesOnAfterARefusalAndStopsAtAnUnknownOutcome() {
        refused.add("n1 a");
        truncated.add("n1 b");
        Run run = run("snapshot --all-groups").fails(6, "not attempted: a, b, c");
        assertThat(run.out()).isEmpty();
        truncated.clear();
        assertThat(run("snapshot --all-groups").fails(3, "group a").out()).contains("b: ", "c: ");
    }

    @Test
    void groupsAreReadFromTheirLeaderSoThatNoNodeSearchesForIt() {
        run("members list --all-groups").prints("a ", "c ");
        assertThat(groupQueries)
                .containsExactlyInAnyOrder("name=a&for=c/n1", "name=b&for=c/n1", "name=c&for=c/n1");
    }

    @Test
    void parallelMustBeWithinTheLimit() {
        run("snapshot --all-groups --parallel 0").fails(2, "from 1 to 32");
        run("snapshot --all-groups --parallel 33").fails(2, "from 1 to 32");
        run("snapshot --all-groups --parallel 1").prints("a: ", "c: ");
    }

    @Test
    @Tag("slow")
    void restoreRefusesAnythingButTheSet() throws IOException {
        backUp().prints("is complete");
        restore(file("a"), file("b")).fails(3, "the backup of c is missing");
        Files.write(file("x"), EmptyBackup.of(directory, "c", "x", 1));
        restore(set).fails(3, "x.backup is not a file of this set");
        Files.delete(file("x"));
        Path manifest = set.resolve("backup-set.manifest");
        String intact = Files.readString(manifest);
        Files.writeString(manifest, intact.substring(0, 40));
        restore(set).fails(3, "not a valid manifest");
        Files.writeString(manifest, intact);
        restore(file("a"), file("b"), manifest, file("c")).prints("Created");
    }

    @Test
    @Tag("slow")
    void setThatHasLostItsManifestIsRefused() throws IOException {
        backUp().prints("is complete");
        Files.delete(set.resolve("backup-set.manifest"));
        Files.delete(file("b"));
        restore(set).fails(3, "has no manifest");
        restore(set, "--allow-incomplete").prints("has no manifest", "group 'c'", "Created");
    }

    @Test
    @Tag("slow")
    void fileWithoutAManifestRestoresWithAWarning() throws IOException {
        backUp().prints("is complete");
        Files.delete(set.resolve("backup-set.manifest"));
        restore(file("c")).prints("starts empty", "group 'c'", "Created");
    }

    private Path file(String group) {
        return set.resolve(group + ".backup");
    }

    private Run backUp() {
        return run("backup --all-groups", set);
    }

    private Run restore(Object... sources) {
        List<Object> arguments = new ArrayList<>(List.of(directory.resolve("restored")));
        arguments.addAll(List.of(sources));
        return run(
                "storage restore --yes --index-floor 1 --cluster new --node m1 --voters m1 --into",
                arguments.toArray());
    }

    private Run run(String words, Object... more) {
        return Run.of(Map.of("LOCKSTEPCTL_ENDPOINTS", endpoints), words, more);
    }

    private String serve(String node) throws IOException {
        HttpServer server =
                HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        servers.add(server);
        server.createContext("/", exchange -> handle(node, exchange));
        server.start();
        return "localhost:" + server.getAddress().getPort();
    }

    private void handle(String node, HttpExchange exchange) throws IOException {
        if (exchange.getRequestURI().getPath().equals("/v1/group")) {
            groupQueries.add(exchange.getRequestURI().getQuery());
        }
        switch (exchange.getRequestURI().getPath()) {
            case "/v1/node" ->
                    reply(
                            exchange,
                            200,
                            "{'cluster':'c','version':'0.11.0','node':'" + node + "'}");
            case "/v1/cluster" ->
                    reply(
                            exchange,
                            200,
                            "{'groups':1,'nodes':[{'node':'n1'},{'node':'n2'}]" + moreStatus + "}");
            case "/v1/groups" -> page(exchange);
            case "/v1/group" ->
                    reply(
                            exchange,
                            200,
                            "{'peers':[],'status':{'node':'n1','role':'LEADER','members':{'voters':['n1','n2'],"
                                    + "'joining':[],'outgoing':[],'learners':[],'witnesses':[]}}}");
            default -> post(node, exchange);
        }
    }

    private void page(HttpExchange exchange) throws IOException {
        String query = exchange.getRequestURI().getQuery();
        boolean stored = query.contains("state=stored");

        List<String> all =
                roles.entrySet().stream()
                        .filter(each -> stored || !each.getValue().equals("CLOSED"))
                        .map(
                                each ->
                                        "{'group':'%s','node':'n1','role':'%s'}"
                                                .formatted(each.getKey(), each.getValue()))
                        .toList();
        int offset = Integer.parseInt(query.replaceFirst(".*offset=", ""));
        String removed = removedAfterFirstPage.getAndSet(null);
        if (removed != null) {
            roles.remove(removed);
        }
        reply(
                exchange,
                200,
                "{'total':%d,'groups':%s}"
                        .formatted(
                                all.size(), all.stream().skip(offset).limit(PAGE_SIZE).toList()));
    }

    private void post(String node, HttpExchange exchange) throws IOException {
        String request = new String(exchange.getRequestBody().readAllBytes(), UTF_8);
        String group = JsonParser.parseString(request).getAsJsonObject().get("group").getAsString();
        if (refused.contains(node + " " + group)) {
            reply(exchange, 409, "{'outcome':'NOT_DONE','message':'halted'}");
            return;
        }
        byte[] body =
                exchange.getRequestURI().getPath().equals("/v1/backup")
                        ? EmptyBackup.of(directory, "c", group, history)
                        : "{\"index\":1}".getBytes(UTF_8);
        boolean cut = truncated.contains(node + " " + group);
        send(exchange, 200, cut ? Arrays.copyOf(body, body.length - 1) : body);
    }

    private static void reply(HttpExchange exchange, int status, String json) throws IOException {
        send(exchange, status, json.replace('\'', '"').getBytes(UTF_8));
    }

    private static void send(HttpExchange exchange, int status, byte[] body) throws IOException {
        exchange.getResponseHeaders().add("Content-Type", "application/json");
        exchange.sendResponseHeaders(status, body.length);
        exchange.getResponseBody().write(body);
        exchange.close();
    }
}
