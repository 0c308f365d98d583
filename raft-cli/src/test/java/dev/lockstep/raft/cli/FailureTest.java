package dev.lockstep.raft.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpHandler;
import com.sun.net.httpserver.HttpServer;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsParameters;
import com.sun.net.httpserver.HttpsServer;
import dev.lockstep.raft.cli.console.Exit;
import dev.lockstep.raft.transport.netty.tls.PemContext;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs the command against scripted endpoints. */
class FailureTest {
    private static final String DRAINED = "{'node':'n1','draining':true,'failures':{}}";

    private final List<HttpServer> servers = new ArrayList<>();
    private final List<String> posts = new CopyOnWriteArrayList<>();
    @TempDir Path directory;

    @AfterEach
    void stop() {
        servers.forEach(server -> server.stop(0));
    }

    @Test
    void changeWithAnUnknownOutcomeIsSentOnce() throws IOException {
        for (HttpHandler handler :
                List.<HttpHandler>of(
                        exchange -> exchange.close(),
                        reply(504, "{'outcome':'UNKNOWN','message':'timeout'}"),
                        reply(503, "{'message':'from a proxy'}"))) {
            posts.clear();
            run("drain n1 -e", serve(handler) + "," + serve(handler))
                    .fails(6, "may have taken effect");
            assertThat(posts).containsExactly("Bearer secret");
        }
    }

    @Test
    void changeThatHadNoEffectIsRetried() throws IOException {
        HttpHandler busy = reply(503, "{'outcome':'NOT_DONE','message':'busy'}");
        String endpoint =
                serve(
                        exchange ->
                                (posts.size() == 1 ? busy : reply(200, DRAINED)).handle(exchange));
        Path token = Files.writeString(directory.resolve("token"), "from-file\n");
        run("drain n1 -e", endpoint, "--token-file", token).prints("n1 is drained");
        assertThat(posts).containsExactly("Bearer from-file", "Bearer from-file");
    }

    @Test
    void tokenThatChangesDuringACommandIsReread() throws IOException {
        Path token = writeLongAgo("old");
        String endpoint =
                serve(
                        exchange -> {
                            writeLongAgo("new");
                            (posts.size() == 1 ? reply(401, "{}") : reply(200, DRAINED))
                                    .handle(exchange);
                        });
        run("drain n1 -e", endpoint, "--token-file", token).prints("n1 is drained");
        assertThat(posts).containsExactly("Bearer old", "Bearer new");
    }

    @Test
    @DisabledOnOs(value = OS.WINDOWS, disabledReason = "symbolic links need a privilege")
    void onlyARecentlyChangedSecretIsRetried() throws IOException {
        Files.createSymbolicLink(directory.resolve("..data"), directory);
        Path token = writeLongAgo("t");
        String endpoint =
                serve(
                        exchange ->
                                (posts.size() == 4 ? reply(200, DRAINED) : reply(401, "{}"))
                                        .handle(exchange));
        run("drain n1 -e", endpoint, "--token-file", token).fails(5, "changed Secret");
        assertThat(posts).hasSize(1);

        Files.writeString(token, "t");
        Run run = run("drain n1 -e", endpoint, "--token-file", token).prints("n1 is drained");
        assertThat(run.err()).containsOnlyOnce("waiting up to");
        // The timeout also limits each response, which a busy machine delays.
        run("drain n1 --timeout 2s -e", endpoint, "--token-file", token).fails(5, "refused");
    }

    private Path writeLongAgo(String token) throws IOException {
        Path file = Files.writeString(directory.resolve("token"), token);
        return Files.setLastModifiedTime(file, FileTime.fromMillis(0));
    }

    @ParameterizedTest
    @CsvSource({"0.10.0, true", "0.11.0, false", "0.12.0-SNAPSHOT, false", "1.0.0, false"})
    void onlyANodeThatIsTooOldIsRefusedWithTheWayToUpgrade(String release, boolean isTooOld)
            throws IOException {
        String endpoint = serve(reply(200, DRAINED));
        servers.getFirst().removeContext("/v1/node");
        String info = "{'cluster':'c','node':'n1','version':'" + release + "'}";
        servers.getFirst().createContext("/v1/node", reply(200, info));
        if (isTooOld) {
            for (String command : List.of("status -e", "doctor -e", "drain n1 -e")) {
                run(command, endpoint)
                        .fails(Exit.REFUSED.code, release, "Upgrade all hosts to 0.11 first");
            }
            assertThat(posts).isEmpty();
        } else {
            run("drain n1 -e", endpoint).prints("n1 is drained");
        }
    }

    @Test
    void olderReleaseIsNamedAsTheCause() throws IOException {
        String endpoint =
                serve(
                        exchange -> {
                            exchange.sendResponseHeaders(404, 0);
                            exchange.getResponseBody()
                                    .write(
                                            "not found; use /live, /ready or /metrics\n"
                                                    .getBytes(StandardCharsets.UTF_8));
                            exchange.close();
                        });
        servers.get(0)
                .createContext(
                        "/v1/group",
                        reply(
                                200,
                                "{'status':{'node':'n1','role':'LEADER','members':{'voters':['n1'],'outgoing':[],'learners':[],'witnesses':[]}},'peers':[]}"));
        for (String command :
                List.of(
                        "locks list",
                        "shards status",
                        "shards hosts n1,n2,n3",
                        "map get m k -g g",
                        "leases revoke 1 --yes -g g")) {
            run(command + " -e", endpoint).fails(3, "older release", "nothing was done");
        }
    }

    @Test
    void drainWithoutASuccessorIsNotASuccess() throws IOException {
        String result = "{'leading':0,'failed':1,'failures':{'g':'no successor'}}";
        run("drain n1 -e", serve(reply(200, result))).fails(6, "g: no successor");
    }

    @Test
    void backupOfAllGroupsOmitsNone() throws IOException {
        run("backup --all-groups -e", serveOneOfTwoGroups(), directory)
                .fails(3, "no replica responds for 1 group");
    }

    @Test
    void changeThatWouldSkipEveryGroupIsRefused() throws IOException {
        String endpoint = serveOneOfTwoGroups();
        for (String change : List.of("promote typo", "replace typo", "replace typo n5")) {
            run("members " + change + " --all-groups -e", endpoint)
                    .fails(3, "typo is not a member of any group");
        }
    }

    private String serveOneOfTwoGroups() throws IOException {
        HttpServer server =
                HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        servers.add(server);
        server.createContext(
                "/v1/node", reply(200, "{'node':'n1','cluster':'c','version':'0.11.0'}"));
        server.createContext(
                "/v1/cluster",
                reply(
                        200,
                        "{'groups':2,'unaskedNodes':[],'unreportedGroups':[],"
                                + "'nodes':[{'node':'n1','voterIn':1,'info':{'findings':[]}}]}"));
        server.createContext("/v1/groups", reply(200, "{'total':1,'groups':[{'group':'a'}]}"));
        server.start();
        return "localhost:" + server.getAddress().getPort();
    }

    @Test
    void brokenEndpointIsSkipped() throws IOException {
        String broken = serve(reply(200, DRAINED));
        servers.get(0).removeContext("/v1/node");
        servers.get(0).removeContext("/");
        run("status -e", broken).fails(4, broken, "--endpoints");
        run("-e", broken + "," + serve(reply(200, DRAINED)), "drain", "n1").prints("drained");
    }

    @Test
    void addressThatLeadsToAnotherNodeReceivesNoChange() throws IOException {
        run("drain n2 -e", serve(reply(200, DRAINED)))
                .fails(4, "cannot reach node n2", "is node n1");
        assertThat(posts).isEmpty();
    }

    @Test
    @Tag("slow")
    void tlsChecksBothEndsAndIsNeverDowngraded() throws Exception {
        Path host = SelfSigned.write(directory, "localhost");
        Path client = SelfSigned.write(directory, "operator");
        HttpsServer server =
                HttpsServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.setHttpsConfigurator(
                new HttpsConfigurator(PemContext.read(client, host, null)) {
                    @Override
                    public void configure(HttpsParameters parameters) {
                        var tls = getSSLContext().getDefaultSSLParameters();
                        tls.setNeedClientAuth(true);
                        parameters.setSSLParameters(tls);
                    }
                });
        String drain = "drain -e " + serve(server, reply(200, DRAINED)).replace("http://", "");
        run(drain, "n1", "--cacert", client, "--cert", client).fails(4, "TLS failed");
        // The JDK's server closes at once, so its alert about the missing certificate may be lost.
        Run anonymous = run(drain, "n1", "--cacert", host);
        anonymous.fails(anonymous.err().contains("certificate_required") ? 5 : 4, "localhost");
        run(drain, "n2", "--cacert", host, "--cert", client).fails(4, "without TLS");
        assertThat(posts).isEmpty();
        run(drain, "n1", "--cacert", host, "--cert", client).prints("drained");
    }

    @Test
    void serverTextCannotControlTheTerminal() throws IOException {
        String endpoint =
                serve(reply(409, "{'outcome':'NOT_DONE','message':'a\\u001b[2J\\u009b\\nb'}"));
        Run run = run("drain n1 --json -e", endpoint).fails(3, "a\\u001b[2J\\u009b\\u000ab");
        assertThat(run.out()).matches("[ -~\\r\\n]*");
        assertThat(run.json().get("error").getAsString()).isEqualTo("a\033[2J\233\nb");
    }

    @Test
    void invalidBackupLeavesNoFile() throws IOException {
        run("backup -g g --node n1 -e", serve(reply(200, "short")), directory.resolve("b"))
                .fails(3, "no backup was saved");
        assertThat(directory).isEmptyDirectory();
    }

    @Test
    void usageErrorIsOneLineWithARemedy() {
        Map.of(
                        "status",
                        "LOCKSTEPCTL_ENDPOINTS",
                        "stauts",
                        "try 'status'",
                        "members",
                        "lockstep members --help",
                        "status --timeout 5",
                        "such as",
                        "status -e http://",
                        "HOST:PORT",
                        "status --cacert absent.pem",
                        "absent.pem: no such file",
                        "members replace a b --no-wait",
                        "omit --no-wait",
                        "storage verify x --json",
                        "omit --json")
                .forEach(
                        (words, remedy) ->
                                assertThat(run(words).fails(2, remedy).err()).hasLineCount(1));
    }

    private static Run run(String words, Object... more) {
        return Run.of(Map.of("LOCKSTEPCTL_TOKEN", "secret"), words, more);
    }

    /** Starts node n1, which claims that n2 has the same address. */
    private String serve(HttpHandler change) throws IOException {
        HttpServer server =
                HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        return serve(server, change);
    }

    private String serve(HttpServer server, HttpHandler change) {
        servers.add(server);
        String url = "http://localhost:" + server.getAddress().getPort();
        server.createContext(
                "/v1/node", reply(200, "{'cluster':'c','version':'0.11.0','node':'n1'}"));
        server.createContext(
                "/v1/cluster",
                reply(
                        200,
                        "{'groups':1,'nodes':[{'node':'n1'},{'node':'n2','endpoint':'"
                                + url
                                + "'}]}"));
        server.createContext(
                "/",
                exchange -> {
                    exchange.getRequestBody().readAllBytes();
                    posts.add(exchange.getRequestHeaders().getFirst("Authorization"));
                    change.handle(exchange);
                });
        server.start();
        return url;
    }

    private static HttpHandler reply(int status, String json) {
        byte[] body = json.replace('\'', '"').getBytes(StandardCharsets.UTF_8);
        return exchange -> {
            exchange.getResponseHeaders().add("Content-Type", "application/json");
            exchange.sendResponseHeaders(status, body.length);
            exchange.getResponseBody().write(body);
            exchange.close();
        };
    }
}
