package dev.lockstep.checks.ports;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.admin.AdminServer;
import dev.lockstep.raft.config.AdminConfig;
import dev.lockstep.raft.config.ConfigLoader;
import dev.lockstep.raft.node.RaftHost;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.URI;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import javax.net.ssl.HttpsURLConnection;

/** The admin endpoint of a host whose lock, map and client are all named {@link #NAME}. */
final class AdminPort implements OpenPort {
    static final String NAME = "customer-4711";

    private static final List<String> PUBLIC =
            List.of(
                    "/live",
                    "/ready",
                    "/metrics",
                    "/v1/node",
                    "/v1/cluster",
                    "/v1/groups",
                    "/v1/resources",
                    "/v1/doctor",
                    "/v1/coordination");
    private static final String KEY = "{\"map\":\"%s\",\"key\":\"k\"".formatted(NAME);

    private final SetUp setUp;
    private final Certificates certificates;
    private final AdminServer server;
    private String holder = "outsider";

    private record Response(int status, String body) {
        boolean isAllowed() {
            assertThat(status).as(body).isIn(200, 401, 403);
            return status == 200;
        }
    }

    AdminPort(SetUp setUp, Certificates certificates, ConfigLoader config, RaftHost host)
            throws IOException {
        this.setUp = setUp;
        this.certificates = certificates;
        Map<String, Object> keys = new HashMap<>(certificates.settings("tls.", setUp.tls()));
        keys.put("listen", setUp.host() + ":0");
        if (setUp.optOut()) {
            keys.put("plaintext", true);
        }
        if (setUp.token()) {
            keys.put("token", Caller.SECRET);
        }
        server = AdminConfig.builder(config.map(Map.of("admin", keys)).load()).start(host);
    }

    /** Makes callers present the certificate of this name. */
    void presentCertificateOf(String name) {
        holder = name;
    }

    @Override
    public boolean reads(Caller caller) throws IOException {
        for (String path : PUBLIC) {
            Response response = send(caller, path, null);
            assertThat(response.status()).as(path).isEqualTo(200);
            assertThat(response.body()).as(path).doesNotContain(NAME);
        }
        Set<Boolean> allowed = new HashSet<>();
        for (String path : List.of("/v1/locks", "/v1/leases", "/v1/latches", "/v1/maps")) {
            allowed.add(send(caller, path, null).isAllowed());
        }
        allowed.add(send(caller, "/v1/map/get", KEY + "}").isAllowed());
        allowed.add(send(caller, "/v1/backup", "{\"group\":\"coordination\"}").isAllowed());
        assertThat(allowed).as("all application data needs the same credentials").hasSize(1);
        return allowed.contains(true);
    }

    @Override
    public boolean writes(Caller caller) throws IOException {
        return send(caller, "/v1/map/put", KEY + ",\"value\":\"v\"}").isAllowed();
    }

    private Response send(Caller caller, String path, String json) throws IOException {
        String url = (setUp.hasTls() ? "https" : "http") + "://127.0.0.1:" + server.port() + path;
        var http = (HttpURLConnection) URI.create(url).toURL().openConnection();
        if (http instanceof HttpsURLConnection https) {
            https.setSSLSocketFactory(certificates.context(caller, holder).getSocketFactory());
        }
        if (caller.hasToken()) {
            http.setRequestProperty("Authorization", "Bearer " + Caller.SECRET);
        }
        if (json != null) {
            http.setRequestProperty("Content-Type", "application/json");
            http.setDoOutput(true);
            http.getOutputStream().write(json.getBytes(UTF_8));
        }
        int status = http.getResponseCode();
        try (InputStream body = status == 200 ? http.getInputStream() : http.getErrorStream()) {
            return new Response(status, new String(body.readAllBytes(), UTF_8));
        }
    }

    @Override
    public void close() {
        server.close();
    }
}
