package dev.lockstep.raft.spring;

import dev.lockstep.raft.client.RaftClient;
import dev.lockstep.raft.config.HostConfig;
import dev.lockstep.raft.metrics.micrometer.MicrometerTracing;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.SearchStrategy;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.env.ConfigurableEnvironment;

/** The beans of a remote client. */
@Configuration(proxyBeanMethods = false)
@Conditional(PropertyCondition.Client.class)
final class ClientConfiguration {
    static final String AOT_GROUPS = "lockstepClientGroups";

    private static final Logger LOG = LoggerFactory.getLogger(ClientConfiguration.class);

    @Bean
    RaftClient lockstepClient(
            ConfigurableEnvironment environment,
            ObjectProvider<SslBundles> bundles,
            List<RaftClientCustomizer> customizers) {
        LOG.info("lockstep.client.seeds is set: running as a remote client, not as a member");
        EnvironmentSettings settings = new EnvironmentSettings(environment);
        SingleNode.checkAddresses(settings, "client.seeds");
        RaftClient.Builder builder =
                settings.addTo(HostConfig.loader())
                        .tlsBundles(BundleStores.in(bundles))
                        .loadClient();
        customizers.forEach(customizer -> customizer.customize(builder));
        return builder.build();
    }

    @Bean
    @ConditionalOnMissingBean(name = "lockstepGroups", search = SearchStrategy.CURRENT)
    RaftGroups lockstepGroups(RaftClient client, ObjectProvider<MicrometerTracing> tracing) {
        MicrometerTracing tracer = tracing.getIfUnique();
        return tracer == null ? client::group : name -> tracer.wrap(client.group(name));
    }

    /** An AOT build defines the member's beans too, and one of them has the usual name. */
    @Bean(AOT_GROUPS)
    @Conditional(AotBuild.class)
    RaftGroups aotGroups(RaftClient client, ObjectProvider<MicrometerTracing> tracing) {
        return lockstepGroups(client, tracing);
    }
}
