package dev.lockstep.checks.ports;

import dev.lockstep.raft.client.Authorizer;
import dev.lockstep.raft.client.ClientServer;
import dev.lockstep.raft.client.RaftClient;
import dev.lockstep.raft.config.ConfigLoader;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.GroupClient;
import dev.lockstep.raft.node.RaftHost;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Function;

/** The port of remote clients. */
final class ClientPort implements OpenPort {
    private final SetUp setUp;
    private final Certificates certificates;
    private final ClientServer server;

    ClientPort(SetUp setUp, Certificates certificates, ConfigLoader config, RaftHost host)
            throws IOException {
        this.setUp = setUp;
        this.certificates = certificates;
        Map<String, Object> keys = new HashMap<>(certificates.settings("tls.", setUp.tls()));
        keys.putAll(Map.of("listen", setUp.host() + ":0", "advertise", "127.0.0.1:0"));
        keys.put("plaintext", setUp.optOut());
        if (setUp.tls() == SetUp.Tls.NO_CLIENT_CERTIFICATES) {
            keys.put("client-certificates", false);
        }
        if (setUp.token()) {
            keys.put("token", Caller.SECRET);
        }
        ClientServer.Builder builder =
                config.map(Map.of("client-server", keys)).load().clientServer().orElseThrow();
        if (setUp.policy()) {
            // The second must not replace the first.
            builder.authorizer((client, group, kind) -> kind != Authorizer.Operation.PROPOSE)
                    .authorizer((client, group, kind) -> kind != Authorizer.Operation.SUBSCRIBE);
        }
        server = builder.start(host);
    }

    @Override
    public boolean reads(Caller caller) {
        return succeeds(caller, group -> group.read(Payload.EMPTY));
    }

    @Override
    public boolean writes(Caller caller) {
        return succeeds(caller, group -> group.propose(Payload.of(1)));
    }

    private boolean succeeds(Caller caller, Function<GroupClient, CompletableFuture<?>> call) {
        RaftClient.Builder builder = RaftClient.builder().cluster("c").seeds(server.address());
        if (setUp.hasTls() && caller.hasCertificate()) {
            builder.tls(certificates.outsider());
        } else if (setUp.hasTls()) {
            builder.tls(certificates.file("ca.crt"));
        }
        if (caller.hasToken()) {
            builder.token(Caller.SECRET);
        }
        try (RaftClient client = builder.build()) {
            call.apply(client.group(PortAccessTest.GROUP)).join();
            return true;
        } catch (CompletionException e) {
            if (e.getCause() instanceof NotDone refusal
                    && refusal.reason() == NotDone.Reason.REFUSED) {
                return false;
            }
            throw e;
        }
    }

    @Override
    public void close() {
        server.close();
    }
}
