package dev.lockstep.compatibility;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.harness.client.NodeClient;
import dev.lockstep.raft.harness.client.Outcome;
import dev.lockstep.raft.harness.process.ScriptedCluster;
import dev.lockstep.raft.harness.process.ScriptedNode;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Opens snapshots, logs and backups that hold a release's version 2 KV data. */
class KvDataIT {
    private static final List<String> WRITES =
            List.of(
                    "MSET @text hello @number 1 @gone x",
                    "SETRANGE @text 1 ipp",
                    "SETBIT @bits 1 1",
                    "INCRBYFLOAT @number 0.5",
                    "COPY @text @copy",
                    "RENAME @copy @renamed",
                    "GETEX @renamed EX 86400",
                    "WATCH @text",
                    "MULTI",
                    "APPEND @text s",
                    "UNLINK @gone",
                    "EXEC");

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path directory;

    static List<Release> releases() {
        return Release.SECOND.andLater();
    }

    @ParameterizedTest
    @MethodSource("releases")
    void dataDirectoryOpensAfterACrashAndItsBackupRestores(Release release) throws Exception {
        Version released = release.version();
        Version current = Version.current();
        var plan = new ScriptedCluster.Plan("--segment-bytes=4194304");
        try (ScriptedCluster cluster =
                ScriptedCluster.start(directory, 1, plan, released::installOn)) {
            ScriptedNode node = cluster.nodes().get(0);
            send(node, "snapshot:", WRITES);
            send(node, "", List.of("CONFIG SET maxmemory 50000000", "RAFT.SNAPSHOT"));
            send(node, "log:", WRITES);
            List<Object> before = read(node);
            assertThat(before.toString())
                    .contains("[hippos, 1.5, @, hippo, null, null]", "50000000");
            node.kill();
            Path backup = directory.resolve("kv.backup");
            released.storageTool("export", node.data(), "--group=kv", "--to", backup);

            // The released application, not recompiled, and then this version's.
            for (Version version : List.of(current.with("example-kv", released), current)) {
                version.installOn(node);
                cluster.start(node);
                assertThat(read(node)).isEqualTo(before);
                node.kill();
            }

            node.wipe();
            current.storageTool(
                    "restore",
                    backup,
                    "--into",
                    node.data(),
                    "--cluster=new",
                    "--node=n1",
                    "--yes");
            node.setClusterName("new");
            cluster.start(node);
            assertThat(read(node)).isEqualTo(before);
        }
    }

    private static List<Object> read(ScriptedNode node) {
        List<String> reads =
                List.of(
                        "MGET @text @number @bits @renamed @copy @gone",
                        "PEXPIRETIME @renamed",
                        "CONFIG GET maxmemory");
        return List.of(send(node, "snapshot:", reads), send(node, "log:", reads));
    }

    /** Sends commands on one connection, with a prefix in place of each {@code @}. */
    private static List<Object> send(ScriptedNode node, String prefix, List<String> commands) {
        List<Object> replies = new ArrayList<>();
        try (NodeClient client = node.client()) {
            for (String command : commands) {
                Outcome<Object> outcome = client.command(command.replace("@", prefix).split(" "));
                if (!(outcome instanceof Outcome.Done<Object> done)) {
                    throw new AssertionError(command + " failed: " + outcome);
                }
                replies.add(decode(done.reply()));
            }
        }
        return replies;
    }

    private static String decode(Object reply) {
        if (reply instanceof List<?> list) {
            return list.stream().map(KvDataIT::decode).toList().toString();
        }
        return reply instanceof byte[] bytes ? new String(bytes, UTF_8) : String.valueOf(reply);
    }
}
