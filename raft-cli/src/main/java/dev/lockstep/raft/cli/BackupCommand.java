package dev.lockstep.raft.cli;

import dev.lockstep.raft.admin.api.BackupRequest;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.node.Backup;
import dev.lockstep.raft.node.BackupInfo;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code backup} command. */
@Command(
        name = "backup",
        description = {
            "Saves every write acknowledged so far to a verified file.",
            "Restore it with 'lockstep storage restore'."
        })
final class BackupCommand implements Callable<Integer> {
    @Parameters(
            paramLabel = "FILE",
            description = "The file to create, or a directory for several groups.")
    Path target = Path.of("");

    @Option(
            names = "--node",
            paramLabel = "NODE",
            description = "The source. Default: any up-to-date full replica.")
    @Nullable NodeId source;

    @Option(names = "--compress", description = "Compress the file with gzip.")
    boolean compress;

    @Mixin GroupSelection groups = new GroupSelection();

    private final Connection connection;
    private final Output output;

    BackupCommand(Connection connection, Output output) {
        this.connection = connection;
        this.output = output;
    }

    record Result(String group, String node, String file, long bytes, long index) {}

    @Override
    public Integer call() throws IOException {
        Cluster cluster = connection.open();
        List<String> names = groups.resolve(cluster, source);
        if (isDirectory()) {
            Files.createDirectories(target);
        }
        for (String group : names) { // before a node takes a snapshot in vain
            Path file = file(group);
            if (Files.exists(file, LinkOption.NOFOLLOW_LINKS)) {
                throw new FileAlreadyExistsException(file.toString());
            }
            Path parent = file.toAbsolutePath().getParent();
            if (parent != null && !Files.isDirectory(parent)) {
                throw new NoSuchFileException(parent.toString());
            }
        }
        output.forEachGroup(names, group -> cluster.retrying(() -> backUp(cluster, group)));
        return Exit.OK.code;
    }

    private boolean isDirectory() {
        return groups.all || groups.named.size() > 1;
    }

    private Path file(String group) {
        return isDirectory() ? target.resolve(group + ".backup") : target;
    }

    private Result backUp(Cluster cluster, String group) {
        String node =
                source != null
                        ? source.value()
                        : cluster.group(group).fullReplica(cluster.contact());
        Path file = file(group);
        try {
            // Compressing here spares the node's CPU, and lets it announce the length.
            BackupInfo info =
                    cluster.download(
                            node,
                            "/v1/backup",
                            new BackupRequest(group, false),
                            (body, length) -> save(group, body, length));
            Result result =
                    new Result(
                            group,
                            node,
                            file.toString(),
                            Files.size(file),
                            info.position().index());
            output.text(
                    "%s: saved and verified %s (%s, index %s, from %s)"
                            .formatted(
                                    group,
                                    file,
                                    Output.size(result.bytes()),
                                    result.index(),
                                    node));
            return result;
        } catch (IOException e) {
            throw new CommandException(
                    Exit.REFUSED,
                    "no backup was saved from "
                            + node
                            + " ("
                            + CommandException.describe(e)
                            + "); try again, or choose another --node");
        }
    }

    private BackupInfo save(String group, InputStream body, long length) throws IOException {
        try (Progress progress = output.progress("backup of " + group)) {
            return Backup.save(new MeteredStream(body, length, progress), file(group), compress);
        }
    }

    private static final class MeteredStream extends FilterInputStream {
        private final long total;
        private final Progress progress;
        private long received;

        MeteredStream(InputStream in, long total, Progress progress) {
            super(in);
            this.total = total;
            this.progress = progress;
        }

        @Override
        public int read() throws IOException {
            int value = in.read();
            advance(value < 0 ? 0 : 1);
            return value;
        }

        @Override
        public int read(byte[] buffer, int offset, int length) throws IOException {
            int count = in.read(buffer, offset, length);
            advance(Math.max(0, count));
            return count;
        }

        private void advance(int bytes) {
            received += bytes;
            progress.update((double) received / total, Output.size(received));
        }
    }
}
