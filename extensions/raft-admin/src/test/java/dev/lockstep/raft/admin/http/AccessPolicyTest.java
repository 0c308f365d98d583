package dev.lockstep.raft.admin.http;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.netty.handler.codec.http.DefaultHttpHeaders;
import io.netty.handler.codec.http.HttpHeaders;
import java.util.List;
import org.junit.jupiter.api.Test;

class AccessPolicyTest {
    private final AccessPolicy local =
            new AccessPolicy(null, null, List::of, true, List.of("own.example"));
    private final AccessPolicy pod = new AccessPolicy(null, null, List::of, false, List.of());

    private static HttpHeaders to(String host) {
        return new DefaultHttpHeaders().set("host", host);
    }

    @Test
    void onlyProbesAcceptForeignNames() {
        assertThat(List.of("localhost:9", "127.0.0.1", "[::1]:80", "[::1]", "OWN.example:1"))
                .allMatch(host -> local.check(Route.Kind.READ, to(host), false) == null);
        assertThat(List.of("kv:8080", "kv.ns.svc", "kv.ns.svc.cluster.local"))
                .allMatch(host -> pod.check(Route.Kind.READ, to(host), false) == null)
                .allMatch(host -> local.check(Route.Kind.READ, to(host), false) != null);
        assertThat(List.of("other.example", "127.0.0.1.example", "kv.svc.example", ""))
                .allMatch(host -> pod.check(Route.Kind.READ, to(host), false) != null)
                .allMatch(host -> pod.check(Route.Kind.PROBE, to(host), false) == null);
    }

    @Test
    void endpointWithoutCredentialsIsReadOnly() {
        assertThat(local.identify(to("localhost").set("authorization", "Bearer null"), null))
                .isNull();
        assertThat(local.check(Route.Kind.DOWNLOAD, to("localhost"), false).bytes)
                .asString(UTF_8)
                .contains("READ_ONLY", "admin.token");
    }

    @Test
    void credentialsDoNotPermitAnotherOrigin() {
        AccessPolicy policy =
                new AccessPolicy(AccessPolicy.only("t"), null, List::of, false, List.of());
        assertThat(policy.check(Route.Kind.CHANGE, to("kv").set("origin", "null"), true).status)
                .isEqualTo(403);
        assertThat(
                        policy.check(
                                        Route.Kind.CHANGE,
                                        to("kv").set("content-type", "text/plain"),
                                        true)
                                .status)
                .isEqualTo(415);
    }
}
