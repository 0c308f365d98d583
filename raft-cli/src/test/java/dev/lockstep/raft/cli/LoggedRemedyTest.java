package dev.lockstep.raft.cli;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import dev.lockstep.raft.admin.AdminServer;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** Runs the command that a node logs after it has lost its directory. */
@Timeout(120)
class LoggedRemedyTest {
    private static final String TOKEN = "a-long-enough-test-token";
    private static final List<String> NODES = List.of("n1", "n2", "emptied");
    private static final List<String> GROUPS = List.of("orders", "users");
    private static final RaftOptions OPTIONS =
            RaftOptions.defaults().with().electionTimeout(Duration.ofSeconds(1)).build();

    /** Names the node, since other tests log to the same logger. */
    private static final Pattern REMEDY =
            Pattern.compile("'lockstep (members replace emptied[^']*)'");

    private static final class RemedyAppender extends AppenderBase<ILoggingEvent> {
        final CompletableFuture<String> command = new CompletableFuture<>();

        @Override
        protected void append(ILoggingEvent event) {
            Matcher remedy = REMEDY.matcher(event.getFormattedMessage());
            if (remedy.find()) {
                command.complete(remedy.group(1));
            }
        }
    }

    @Test
    @Tag("slow")
    void loggedCommandReadmitsANodeWithTwoGroups(@TempDir Path directory) throws Exception {
        try (var cluster = new CounterCluster("test", OPTIONS, NODES)) {
            for (String node : NODES) {
                start(cluster, node, directory.resolve(node));
            }
            for (String node : NODES) {
                for (String group : GROUPS) {
                    cluster.host(node).group(group).awaitReady().get();
                }
            }
            cluster.host("emptied").close();
            String command = loggedAfterRestart(cluster, directory.resolve("empty"));

            Map<String, String> environment =
                    Map.of(
                            "LOCKSTEPCTL_ENDPOINTS",
                            cluster.endpoint("n1"),
                            "LOCKSTEPCTL_TOKEN",
                            TOKEN);
            Run.of(environment, command).prints("orders", "users");

            for (String name : GROUPS) {
                RaftGroup group = cluster.host("emptied").group(name);
                group.awaitVoter(NodeId.of("emptied")).get();
                group.awaitReady().get();
                assertThat(group.status().fault()).isNull();
            }
        }
    }

    private static String loggedAfterRestart(CounterCluster cluster, Path directory)
            throws Exception {
        Logger root = (Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME);
        RemedyAppender log = new RemedyAppender();
        log.start();
        root.addAppender(log);
        try {
            start(cluster, "emptied", directory);
            return log.command.get();
        } finally {
            root.detachAppender(log);
        }
    }

    private static void start(CounterCluster cluster, String node, Path directory)
            throws IOException {
        RaftHost host = cluster.start(node, directory, AdminServer.builder().token(TOKEN).build());
        GROUPS.forEach(group -> host.open(group, new CounterCluster.Counter()));
    }
}
