package dev.lockstep.raft.spring;

import dev.lockstep.raft.client.ClientServer;
import dev.lockstep.raft.client.RaftClient;
import dev.lockstep.raft.config.ConfigLoader;
import dev.lockstep.raft.config.HostConfig;
import dev.lockstep.raft.metrics.micrometer.MicrometerTracing;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.node.GroupClient;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.shards.Shards;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.SearchStrategy;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Lazy;
import org.springframework.core.env.ConfigurableEnvironment;

/**
 * Starts a set for each {@link Shards.Builder} bean. The sets start with the host. Their client
 * follows later, because its seed is the host's own client server.
 */
@Configuration(proxyBeanMethods = false)
@ConditionalOnClass(Shards.class)
@ConditionalOnBean(value = Shards.Builder.class, search = SearchStrategy.CURRENT)
@Conditional(PropertyCondition.Member.class)
@Lazy(false)
final class ShardsConfiguration {
    /** A store's {@code open} may itself wait for the application to start. */
    private static final int SINGLE_NODE_WAIT_SECONDS = 10;

    private volatile Function<String, GroupClient> groups =
            group -> {
                throw NotDone.refusedForNow(
                        "the client of the shards has not started; inject Shards or ShardSets");
            };

    /**
     * Creates the service that starts the sets. The host depends on this bean, so Spring closes
     * what the builders use after the host.
     */
    @Bean
    HostService lockstepShardStarter(
            ConfigurableEnvironment environment, List<Shards.Builder> builders) {
        EnvironmentSettings settings = new EnvironmentSettings(environment);
        if (settings.has("peers") && !settings.has("client-server.listen")) {
            throw new IllegalArgumentException(
                    "a Shards.Builder bean needs lockstep.client-server.listen on every member,"
                            + " because calls reach the shards of other hosts through that port");
        }
        return host -> {
            for (Shards.Builder builder : builders) {
                if (SingleNode.is(host)) { // the bean's settings are meant for the cluster
                    builder.replicas(1).initialHosts(List.of(host.identity().node().value()));
                }
                builder.start(host, group -> groups.apply(group));
            }
        };
    }

    /**
     * Provides the sets. The bean depends on the client server, which therefore outlasts the beans
     * that call shards.
     */
    @Bean
    ShardSets lockstepShardSets(
            ConfigurableEnvironment environment,
            ObjectProvider<SslBundles> bundles,
            RaftHost host,
            Optional<ClientServer> server,
            List<RaftClientCustomizer> customizers,
            ObjectProvider<MicrometerTracing> tracing) {
        boolean alone = SingleNode.is(host);
        if (alone) { // local calls fail until the shards are open
            for (Shards shards : Shards.on(host)) {
                shards.awaitReady()
                        .copy()
                        .completeOnTimeout(null, SINGLE_NODE_WAIT_SECONDS, TimeUnit.SECONDS)
                        .join();
            }
        }
        RaftClient client =
                alone ? null : connect(environment, bundles, server.orElseThrow(), customizers);
        Function<String, GroupClient> plain =
                client == null ? group -> local(host, group) : client::group;
        MicrometerTracing tracer = tracing.getIfUnique();
        groups = tracer == null ? plain : group -> tracer.wrap(plain.apply(group));
        return new StartedSets(host, client);
    }

    /**
     * Provides the only set lazily, so that several sets are an error only where one {@code Shards}
     * is injected.
     */
    @Bean
    @Lazy
    @ConditionalOnMissingBean
    Shards lockstepShards(RaftHost host, ShardSets sets) {
        List<String> names = Shards.on(host).stream().map(Shards::name).toList();
        if (names.size() > 1) {
            throw new IllegalStateException(
                    "this host runs the shard sets " + names + "; inject ShardSets to choose one");
        }
        return sets.get(names.get(0));
    }

    private static GroupClient local(RaftHost host, String name) {
        RaftGroup group = host.group(name);
        if (group == null) {
            throw NotDone.refusedForNow(
                    "group " + name + " is not open; see the host's findings for the cause");
        }
        return group;
    }

    /** Uses the keys under {@code client}, with defaults that this host's own server accepts. */
    private static RaftClient connect(
            ConfigurableEnvironment environment,
            ObjectProvider<SslBundles> bundles,
            ClientServer server,
            List<RaftClientCustomizer> customizers) {
        EnvironmentSettings settings = new EnvironmentSettings(environment);
        if (settings.hasTls("client-server")
                && settings.startingWith("client.tls").isEmpty()
                && customizers.isEmpty()) {
            throw new IllegalArgumentException(
                    "lockstep.client-server.tls is set, and this member calls the shards as a"
                            + " client of that port; set lockstep.client.tls.* too");
        }
        ConfigLoader loader =
                settings.addTo(HostConfig.loader())
                        .tlsBundles(BundleStores.in(bundles))
                        .map(Map.of("client.seeds", server.address()));
        Binder binder = Binder.get(environment);
        if (!settings.has("client.plaintext")
                && (!settings.hasTls("client") || settings.has("tls-migration"))) {
            binder.bind("lockstep.client-server.plaintext", Boolean.class)
                    .ifBound(plaintext -> loader.map(Map.of("client.plaintext", plaintext)));
        }
        RaftClient.Builder builder = loader.loadClient();
        if (settings.has("client-server.token")
                && settings.startingWith("client.token").isEmpty()) {
            binder.bind("lockstep.client-server.token", String.class)
                    .map(String::strip)
                    .ifBound(builder::token);
        }
        customizers.forEach(customizer -> customizer.customize(builder));
        return builder.build();
    }

    private record StartedSets(RaftHost host, @Nullable RaftClient client)
            implements ShardSets, AutoCloseable {
        @Override
        public Shards get(String name) {
            List<Shards> sets = Shards.on(host);
            for (Shards shards : sets) {
                if (shards.name().equals(name)) {
                    return shards;
                }
            }
            throw new IllegalArgumentException(
                    "no shard set '"
                            + name
                            + "' is running; declare a Shards.Builder bean for it. Running sets: "
                            + sets.stream().map(Shards::name).toList());
        }

        @Override
        public void close() {
            if (client != null) {
                client.close();
            }
        }
    }
}
