package dev.lockstep.examples.kv.server;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.examples.kv.command.ClientSettings;
import dev.lockstep.examples.kv.demo.RespClient;
import dev.lockstep.examples.kv.protocol.RequestMemory;
import dev.lockstep.examples.kv.store.KvStore;
import dev.lockstep.examples.kv.store.Reply;
import dev.lockstep.raft.spi.MemoryBudget;
import dev.lockstep.raft.spi.MemoryUse;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Arrays;
import java.util.function.IntFunction;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The limits on one client of a server whose cache is full. */
class OversizedCommandsTest {
    private static final int MIB = 1 << 20;

    private final MemoryBudget budget = new MemoryBudget(16 * MIB);
    private final KvServer server;
    private final RespClient client;

    OversizedCommandsTest() throws IOException {
        budget.account(MemoryUse.CACHE).charge(budget.limitBytes(MemoryUse.CACHE));
        ManualClock clock = new ManualClock();
        KvStore store = new KvStore(budget.limitBytes());
        server =
                KvServer.start(
                        new DirectGroup(store, clock),
                        store,
                        clock,
                        new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
                        ClientSettings.DEFAULTS,
                        budget);
        client = RespClient.connect(server.port(), Duration.ofSeconds(30));
    }

    @AfterEach
    void close() throws IOException {
        client.close();
        server.close();
    }

    @Test
    void replyIsSentUpToTheLimitAndThenRefusedForGood() throws IOException {
        client.call("SET", "k", "x".repeat(MIB));
        assertThat(client.call(mget(3)).getClass()).isEqualTo(Reply.Array.class);
        assertThat(client.call(mget(5)))
                .isEqualTo(
                        Reply.failure(
                                "ERR reply exceeds maximum allowed size (4194304 bytes); read less"
                                        + " in one command, or raise --memory-bytes"));
    }

    @Test
    void writeGetsItsReplyUnderTheSmallestBudget() throws IOException {
        client.call("SET", "k", "x".repeat(MIB));
        budget.resize(MemoryBudget.MIN_LIMIT_BYTES);
        assertThat(client.call("GETDEL", "k").getClass()).isEqualTo(Reply.Bulk.class);
    }

    @Test
    void requestThatCannotFitIsRefusedForGood() throws IOException {
        // A request is charged after each round of reads, which takes at most 1 MiB. This one
        // exceeds the limit even without its last round.
        assertIsPermanent(client.call(mget(220_000)));
        assertThat(client.call(mget(2))).isInstanceOf(Reply.Array.class);
    }

    @Test
    void transactionThatCannotFitIsRefusedForGood() throws IOException {
        client.call("MULTI");
        assertIsPermanent(firstFailure(i -> mget(5000)));
        assertThat(((Reply.Failure) client.call("EXEC")).text()).startsWith("EXECABORT");
    }

    @Test
    void watchesThatCannotFitAreRefusedForGood() throws IOException {
        assertIsPermanent(firstFailure(i -> new String[] {"WATCH", i + "k".repeat(3000)}));
    }

    @Test
    void busyServerAsksForARetryOnlyIfThatCanSucceed() throws IOException {
        RequestMemory.Share others = new RequestMemory(budget).new Share();
        others.set(budget.limitBytes());
        assertThat(client.call(mget(20_000))).isEqualTo(Reply.failure(RequestMemory.FULL));
        assertIsPermanent(client.call(mget(150_000)));
        assertThat(((Reply.Failure) client.call(mget(300_000))).text())
                .startsWith("ERR request exceeds maximum allowed size");
        others.set(0);
        assertThat(client.call(mget(20_000))).isInstanceOf(Reply.Array.class);
    }

    private Reply firstFailure(IntFunction<String[]> commands) throws IOException {
        for (int i = 0; i < 10_000; i++) {
            if (client.call(commands.apply(i)) instanceof Reply.Failure failure) {
                return failure;
            }
        }
        throw new AssertionError("no command was refused");
    }

    private static void assertIsPermanent(Reply reply) {
        assertThat(((Reply.Failure) reply).text())
                .startsWith("ERR ")
                .contains("(2097152 bytes)", "send less at once, or raise --memory-bytes");
    }

    private static String[] mget(int keys) {
        String[] words = new String[keys + 1];
        Arrays.fill(words, "k");
        words[0] = "MGET";
        return words;
    }
}
