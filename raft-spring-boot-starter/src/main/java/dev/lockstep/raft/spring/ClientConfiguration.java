package dev.lockstep.raft.spring;

import dev.lockstep.raft.client.RaftClient;
import dev.lockstep.raft.config.HostConfig;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.env.ConfigurableEnvironment;

/** The beans of a remote client. */
@Configuration(proxyBeanMethods = false)
@Conditional(Mode.Client.class)
final class ClientConfiguration {
    private static final Logger LOG = LoggerFactory.getLogger(ClientConfiguration.class);

    @Bean
    RaftClient lockstepClient(ConfigurableEnvironment environment) {
        LOG.info("lockstep.client.seeds is set: running as a remote client, not as a member");
        return new EnvironmentSettings(environment).addTo(HostConfig.loader()).loadClient().build();
    }

    @Bean
    RaftGroups lockstepGroups(RaftClient client) {
        return client::group;
    }
}
