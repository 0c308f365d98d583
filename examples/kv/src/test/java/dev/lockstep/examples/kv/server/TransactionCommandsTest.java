package dev.lockstep.examples.kv.server;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.examples.kv.store.KvStore;
import dev.lockstep.examples.kv.store.Transaction;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Each script is sent as one pipeline. */
class TransactionCommandsTest {
    private static final String ABORT =
            "-EXECABORT Transaction discarded because of previous errors.|";
    private static final String OOM = "OOM command not allowed when used memory > 'maxmemory'.|";

    private final TestServer server;

    TransactionCommandsTest() throws IOException {
        server = new TestServer();
    }

    @AfterEach
    void stop() {
        server.close();
    }

    private String run(String script) throws IOException {
        return RawPipeline.run(server.port(), script);
    }

    @Test
    void argumentErrorsAreRepliesButQueueErrorsAbort() throws IOException {
        assertThat(run("MULTI;INCR a;SET a 1 BAD;PING;INCR a;EXEC"))
                .endsWith("+QUEUED|*4|:1|-ERR syntax error|+PONG|:2|");
        assertThat(run("MULTI;INCR a;GET;EXEC;GET a")).endsWith(ABORT + "$1|2|");
        assertThat(run("MULTI;INCR a;DISCARD;EXEC;GET a"))
                .endsWith("-ERR EXEC without MULTI|$1|2|");
    }

    @Test
    void watchGuardsTheNextExec() throws IOException {
        assertThat(run("WATCH a;SET a 1;WATCH a;MULTI;CLIENT SETNAME n;EXEC;CLIENT GETNAME"))
                .endsWith("*-1|$-1|");
        assertThat(run("WATCH a;SET a 1;UNWATCH;MULTI;EXEC")).endsWith("*0|");
        assertThat(run("WATCH gone;SET gone 1 EXAT 1;MULTI;EXEC")).endsWith("*-1|");
        assertThat(run("WATCH a;FLUSHALL;MULTI;EXEC;MULTI;EXEC")).endsWith("*-1|+OK|*0|");
        assertThat(run("WATCH a;SET b 1;FLUSHALL;MULTI;INCR a;EXEC")).endsWith("*1|:1|");
    }

    @Test
    void oversizedWatchOrTransactionAppliesNothing() throws IOException {
        String big = "x".repeat(KvStore.MAX_VALUE_BYTES);
        assertThat(run("WATCH x" + big + ";MULTI;INCR a;EXEC;DBSIZE")).endsWith(ABORT + ":0|");
        assertThat(run("MULTI;SET a " + big + ";SET b " + big + ";EXEC;DBSIZE"))
                .endsWith(ABORT + ":0|");
    }

    @Test
    void fullStoreRefusesGrowthButServesReadsAndDeletes() throws IOException {
        assertThat(run("CONFIG SET maxmemory 1kb;CONFIG GET maxmemory")).endsWith("|1024|");
        assertThat(run("SET a " + "x".repeat(1000) + ";INCR b;STRLEN a"))
                .isEqualTo("+OK|-" + OOM + ":1000|");
        assertThat(run("INFO memory")).contains("used_memory:1224|maxmemory:1024|");
        assertThat(run("MULTI;DEL a;INCR b;EXEC")).endsWith(Transaction.ABORTED + OOM);
        assertThat(run("DEL a;INCR b")).isEqualTo(":1|:1|");
        assertThat(run("CONFIG SET maxmemory 99999999999gb")).endsWith("a memory value|");
    }

    @Test
    void smallestMemberSetsTheLimit() {
        Map<String, String> small = Map.of("kv.maxmemory", "50");
        assertThat(MemoryLimitTicker.lowest(List.of(small, Map.of("kv.maxmemory", "0")), 10))
                .isEqualTo(50);
        assertThat(MemoryLimitTicker.lowest(List.of(small, Map.of()), 10)).isEqualTo(10);
        assertThat(MemoryLimitTicker.lowest(List.of(small, Map.of()), 90)).isEqualTo(50);
    }
}
