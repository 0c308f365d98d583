package dev.lockstep.raft.admin;

import dev.lockstep.raft.admin.cluster.PreStop;
import dev.lockstep.raft.admin.cluster.SharedCall;
import dev.lockstep.raft.admin.http.Request;
import dev.lockstep.raft.admin.http.Response;
import dev.lockstep.raft.admin.http.Route;
import dev.lockstep.raft.admin.v1.AdminApi;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.transport.netty.platform.NetworkThreads;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Maps paths to the health checks, the metrics, the API and the dashboard's files. */
final class AdminRoutes implements AutoCloseable {
    /** Read in advance, because the event loop must not read from a jar. */
    static final List<String> DASHBOARD_FILES =
            List.of(
                    "api.js",
                    "charts.js",
                    "coordination.js",
                    "dashboard.css",
                    "detail.js",
                    "dom.js",
                    "events.js",
                    "findings.js",
                    "focus.js",
                    "format.js",
                    "groups.js",
                    "icon.svg",
                    "index.html",
                    "keys.js",
                    "main.js",
                    "nodes.js",
                    "pager.js");

    private static final int DEFAULT_WAIT_SECONDS = 60;
    private static final int MAX_WAIT_SECONDS = 86_400;

    private final Map<String, Route> routes = new ConcurrentHashMap<>();
    private final ExecutorService scraper =
            Executors.newSingleThreadExecutor(NetworkThreads.forPool("lockstep-admin-metrics"));
    private final RaftHost host;
    private final AdminApi api;
    private volatile boolean stopped;

    AdminRoutes(
            RaftHost host,
            List<Supplier<List<String>>> readinessChecks,
            AdminApi api,
            Supplier<String> metrics) {
        this.host = host;
        this.api = api;
        routes.put("/live", probe("live", () -> host.health().notLive()));
        routes.put("/ready", probe("ready", () -> notReady(readinessChecks)));
        routes.put(PreStop.PATH, new Route(Route.Kind.WAIT, this::preStop));
        SharedCall<Response> scrapes =
                new SharedCall<>(
                        () ->
                                CompletableFuture.supplyAsync(
                                        () -> Response.text(200, metrics.get()), scraper),
                        scraper);
        routes.put("/metrics", new Route(Route.Kind.PROBE, request -> scrapes.get()));
        for (String path : AdminApi.STATUS_PATHS) {
            routes.put(path, call(Route.Kind.READ, request -> api.get(path, request::parameter)));
        }
        for (String path : AdminApi.LIST_PATHS) {
            routes.put(path, call(Route.Kind.LIST, request -> api.get(path, request::parameter)));
        }
        for (String path : AdminApi.POST_PATHS) {
            Route.Kind kind =
                    switch (path) {
                        case "/v1/backup" -> Route.Kind.DOWNLOAD;
                        case "/v1/map/get",
                                "/v1/map/list",
                                "/v1/map/watch",
                                "/v1/atomic-longs/list" ->
                                Route.Kind.DATA;
                        default -> Route.Kind.CHANGE;
                    };
            routes.put(path, call(kind, request -> api.post(path, request.body())));
        }
        DASHBOARD_FILES.forEach(name -> routes.computeIfAbsent("/" + name, AdminRoutes::file));
    }

    @Nullable Route find(String path) {
        return routes.get(path.equals("/") ? "/index.html" : path);
    }

    /** Refuses further API requests. */
    void stop() {
        stopped = true;
        api.stop();
    }

    @Override
    public void close() {
        api.close();
        scraper.shutdown();
    }

    private List<String> notReady(List<Supplier<List<String>>> checks) {
        boolean noGroup = host.groups().isEmpty(); // read first: a group may open in between
        List<String> reasons = new ArrayList<>(host.health().notReady());
        checks.forEach(check -> reasons.addAll(check.get()));
        return reasons.isEmpty() && noGroup ? List.of("no group is open") : reasons;
    }

    private CompletableFuture<Response> preStop(Request request) {
        String given = request.parameter("timeoutSeconds");
        int seconds =
                given == null
                        ? DEFAULT_WAIT_SECONDS
                        : given.matches("[0-9]{1,9}") ? Integer.parseInt(given) : 0;
        if (seconds < 1 || seconds > MAX_WAIT_SECONDS) {
            return CompletableFuture.completedFuture(
                    Response.text(
                            400, "timeoutSeconds must be from 1 to " + MAX_WAIT_SECONDS + "\n"));
        }
        if (stopped) {
            return CompletableFuture.completedFuture(describe(PreStop.CLOSING));
        }
        CompletableFuture<PreStop.Outcome> wait = api.preStop().await(Duration.ofSeconds(seconds));
        CompletableFuture<Response> response = wait.thenApply(AdminRoutes::describe);
        var unused = response.whenComplete((sent, cancelled) -> wait.cancel(false));
        return response;
    }

    private static Response describe(PreStop.Outcome outcome) {
        return outcome.timedOut()
                ? Response.text(503, "not safe to stop\n" + outcome.reason() + "\n")
                : Response.text(200, "may stop\n" + outcome.reason() + "\n");
    }

    private static Route probe(String state, Supplier<List<String>> check) {
        return new Route(
                Route.Kind.PROBE,
                request -> CompletableFuture.completedFuture(health(state, check.get())));
    }

    private static Response health(String state, List<String> reasons) {
        return reasons.isEmpty()
                ? Response.text(200, state + "\n")
                : Response.text(503, "not " + state + "\n" + String.join("\n", reasons) + "\n");
    }

    private Route call(
            Route.Kind kind, Function<Request, CompletableFuture<AdminApi.Reply>> handler) {
        Response closing =
                Response.refusal(503, "CLOSED", "this node is closing; ask another node");
        return new Route(
                kind,
                request ->
                        stopped
                                ? CompletableFuture.completedFuture(closing)
                                : handler.apply(request).thenApply(AdminRoutes::encode));
    }

    private static Response encode(AdminApi.Reply reply) {
        if (!(reply.body() instanceof AdminApi.Download download)) {
            return Response.json(reply.status(), reply.json());
        }
        return Response.stream(
                download.compress() ? "application/gzip" : "application/octet-stream",
                download.compress() ? -1 : download.backup().info().bytes(),
                new Response.Body() {
                    @Override
                    public void writeTo(OutputStream out) throws IOException {
                        download.backup().writeTo(out, download.compress());
                    }

                    @Override
                    public void close() {
                        download.backup().close();
                    }
                });
    }

    private static @Nullable Route file(String path) {
        String extension = path.substring(path.lastIndexOf('.') + 1);
        String type =
                switch (extension) {
                    case "js" -> "text/javascript";
                    case "svg" -> "image/svg+xml";
                    default -> "text/" + extension;
                };
        try (InputStream in = AdminRoutes.class.getResourceAsStream("dashboard" + path)) {
            if (in == null) {
                return null;
            }
            Response content = Response.of(200, type + "; charset=utf-8", in.readAllBytes());
            return new Route(
                    Route.Kind.READ, request -> CompletableFuture.completedFuture(content));
        } catch (IOException e) {
            return new Route(Route.Kind.READ, request -> CompletableFuture.failedFuture(e));
        }
    }
}
