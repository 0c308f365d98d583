package dev.lockstep.examples.kv.server;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.examples.kv.command.ClientSettings;
import dev.lockstep.examples.kv.command.ServerContext;
import dev.lockstep.examples.kv.protocol.Password;
import dev.lockstep.examples.kv.protocol.ReplyMemory;
import dev.lockstep.examples.kv.protocol.RequestMemory;
import dev.lockstep.examples.kv.store.KvStore;
import dev.lockstep.raft.spi.MemoryBudget;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.channel.group.DefaultChannelGroup;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class AuthenticationTest {
    private static final String NOAUTH = "-NOAUTH Authentication required.\r\n";

    private final ManualClock clock = new ManualClock();
    private final KvStore store = new KvStore();
    private final DirectGroup group = new DirectGroup(store, clock);
    private final EmbeddedChannel channel = new EmbeddedChannel();

    AuthenticationTest() {
        ServerContext server =
                new ServerContext(
                        group,
                        store,
                        clock,
                        new RequestMemory(new MemoryBudget(64 << 20)),
                        new ReplyMemory(new MemoryBudget(64 << 20)),
                        new ClientSettings(new Password("secret"), null, null));
        channel.freezeTime();
        channel.pipeline()
                .addLast(
                        new KvServer.Initializer(
                                server,
                                new DefaultChannelGroup(channel.eventLoop()),
                                Duration.ofSeconds(30)));
    }

    @AfterEach
    void close() {
        channel.finishAndReleaseAll();
    }

    private String call(String line) {
        channel.writeInbound(Unpooled.copiedBuffer(line + "\r\n", StandardCharsets.UTF_8));
        StringBuilder text = new StringBuilder();
        for (ByteBuf out = channel.readOutbound(); out != null; out = channel.readOutbound()) {
            text.append(out.toString(StandardCharsets.UTF_8));
            out.release();
        }
        return text.toString();
    }

    private boolean isOpenAfterTimeout() {
        channel.advanceTimeBy(31, TimeUnit.SECONDS);
        channel.runPendingTasks();
        return channel.isOpen();
    }

    @Test
    void commandsNeedThePassword() {
        for (String wrong : List.of("AUTH secre", "AUTH root secret", "HELLO 2 AUTH default x")) {
            assertThat(call(wrong)).startsWith("-WRONGPASS");
        }
        assertThat(call("HELLO 2")).startsWith("-NOAUTH");
        for (String command :
                List.of(
                        "PING",
                        "SET k v",
                        "RAFT.MEMBERS REMOVE n1",
                        "INFO",
                        "MULTI",
                        "EXEC",
                        "SUBSCRIBE c")) {
            assertThat(call(command)).as(command).contains(NOAUTH.substring(1));
        }
        assertThat(group.log()).isEmpty();
        assertThat(isOpenAfterTimeout()).isFalse();
    }

    @Test
    void authenticationLastsUntilReset() {
        for (String login :
                List.of(
                        "AUTH secret",
                        "AUTH default secret",
                        "HELLO 2 SETNAME a AUTH default secret")) {
            assertThat(call(login + "\r\nPING")).endsWith("+PONG\r\n");
            assertThat(call("MULTI\r\nRESET\r\nPING")).isEqualTo("+OK\r\n+RESET\r\n" + NOAUTH);
        }
    }

    @Test
    void helloSelectsResp3OnlyWithThePassword() {
        assertThat(call("HELLO 3")).startsWith("-NOAUTH");
        assertThat(call("HELLO 3 AUTH default x")).startsWith("-WRONGPASS");
        assertThat(call("AUTH secret\r\nGET k")).isEqualTo("+OK\r\n$-1\r\n");
        assertThat(call("RESET\r\nHELLO 3 AUTH default secret SETNAME a"))
                .startsWith("+RESET\r\n%7");
        assertThat(call("CLIENT GETNAME\r\nGET k")).isEqualTo("$1\r\na\r\n_\r\n");
    }

    @Test
    void largeRequestMayFollowAuthInOnePipeline() {
        assertThat(call("AUTH secret\r\n" + largeSet())).isEqualTo("+OK\r\n+OK\r\n");
        assertThat(isOpenAfterTimeout()).isTrue();
    }

    @Test
    void largeRequestBeforeAuthClosesTheConnection() {
        assertThat(call(largeSet())).startsWith("-NOAUTH");
        assertThat(channel.isOpen()).isFalse();
    }

    private static String largeSet() {
        return "*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$20000\r\n" + "v".repeat(20_000);
    }
}
