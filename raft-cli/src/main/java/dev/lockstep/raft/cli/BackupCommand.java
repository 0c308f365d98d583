package dev.lockstep.raft.cli;

import dev.lockstep.raft.admin.api.BackupRequest;
import dev.lockstep.raft.cli.batch.GroupBatch;
import dev.lockstep.raft.cli.batch.GroupSelection;
import dev.lockstep.raft.cli.console.CommandException;
import dev.lockstep.raft.cli.console.Exit;
import dev.lockstep.raft.cli.console.Output;
import dev.lockstep.raft.cli.console.Progress;
import dev.lockstep.raft.cli.remote.Cluster;
import dev.lockstep.raft.cli.remote.Connection;
import dev.lockstep.raft.model.ClusterId;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.node.Backup;
import dev.lockstep.raft.node.BackupInfo;
import dev.lockstep.raft.node.BackupSet;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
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
            "Run it again to complete a set of which some groups failed.",
            "To restore it, see 'lockstep storage help restore'."
        })
final class BackupCommand implements Callable<Integer> {
    /** The number of backups that an endpoint sends at once. */
    private static final int ENDPOINT_LIMIT = 4;

    @Parameters(
            paramLabel = "FILE",
            description = "The file to create, or the directory of a set of several groups.")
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

    /** Consumes the backup that a node sends. */
    private interface Receiver<T> {
        T receive(String node, InputStream body) throws IOException;
    }

    @Override
    public Integer call() throws IOException {
        Cluster cluster = connection.open();
        if (isSet()) {
            saveSet(cluster);
        } else {
            saveFile(cluster);
        }
        output.printGroups();
        return Exit.OK.code;
    }

    private boolean isSet() {
        return groups.all || groups.named.size() > 1;
    }

    private void saveFile(Cluster cluster) throws IOException {
        GroupBatch batch = groups.resolve(cluster, source);
        // Checked before a node takes a snapshot in vain.
        if (Files.exists(target, LinkOption.NOFOLLOW_LINKS)) {
            throw new FileAlreadyExistsException(target.toString());
        }
        Path parent = target.toAbsolutePath().getParent();
        if (parent != null && !Files.isDirectory(parent)) {
            throw new NoSuchFileException(parent.toString());
        }
        batch.forEach(
                output,
                1,
                (group, own) ->
                        download(
                                cluster,
                                group,
                                own,
                                (node, body) ->
                                        saved(
                                                node,
                                                target,
                                                Backup.save(body, target, compress),
                                                own)));
    }

    private void saveSet(Cluster cluster) throws IOException {
        if (source != null) {
            Cluster.node(cluster.status(), source.value());
        }
        GroupBatch batch = groups.resolve(cluster, null);
        List<GroupId> names = batch.names().stream().map(GroupId::of).toList();
        try (BackupSet set = BackupSet.open(target, new ClusterId(cluster.name()), names)) {
            groups.excepted.forEach(set::leaveOut);
            resume(cluster, set, batch);
            // By default, leave one download to other clients.
            int concurrency = Math.min(groups.concurrency(ENDPOINT_LIMIT - 1), ENDPOINT_LIMIT);
            try {
                batch.withNames(set.missing().stream().map(GroupId::name).toList())
                        .forEach(
                                output,
                                concurrency,
                                (group, own) -> saveTo(set, cluster, GroupId.of(group), own));
            } catch (CommandException e) {
                throw new CommandException(
                        e.exit,
                        e.getMessage()
                                + ". The set in "
                                + target
                                + " is incomplete; run the command again to complete it");
            }
            set.complete(batch.warnings());
            output.text("The set in " + target + " is complete.");
        }
    }

    private Result saveTo(BackupSet set, Cluster cluster, GroupId group, Output own) {
        return download(
                cluster,
                group.name(),
                own,
                (node, body) -> saved(node, set.file(group), set.save(group, body, compress), own));
    }

    /** Keeps the files of earlier runs, if they are of this cluster and not of a namesake. */
    private void resume(Cluster cluster, BackupSet set, GroupBatch batch) throws IOException {
        if (set.kept().isEmpty()) {
            return;
        }
        if (!isSameCluster(cluster, set, batch)) {
            throw new CommandException(
                    Exit.REFUSED,
                    "the backups in "
                            + target
                            + " are of another cluster with the same name, or of a group that was"
                            + " created again. Nothing was saved. Choose a new directory");
        }
        for (BackupInfo info : set.kept()) {
            Result result = result(info.node().value(), set.file(info.group()), info);
            output.addGroup(result);
            output.text(
                    info.group()
                            + ": kept "
                            + result.file()
                            + " (index "
                            + result.index()
                            + ", taken at "
                            + Instant.ofEpochMilli(info.createdMillis())
                            + ")");
        }
        output.warn(
                "warning: kept "
                        + Output.count(set.kept().size(), "backup")
                        + " of an earlier run, without the writes made since; use a new directory"
                        + " to save everything again");
    }

    private boolean isSameCluster(Cluster cluster, BackupSet set, GroupBatch batch) {
        Exit exit = Exit.REFUSED;
        String reason = "none of their groups is open";
        // Each attempt costs a snapshot, so the smallest group goes first.
        for (BackupInfo kept :
                set.kept().stream().sorted(Comparator.comparingLong(BackupInfo::bytes)).toList()) {
            String group = kept.group().name();
            try {
                if (!batch.notOpen().contains(group)) {
                    return download(
                            cluster, group, output, (node, body) -> set.confirmSource(body));
                }
            } catch (CommandException e) {
                exit = e.exit;
                reason = "group " + group + ": " + e.getMessage();
                if (exit == Exit.UNAUTHORIZED) {
                    break;
                }
            }
        }
        throw new CommandException(
                exit,
                "cannot check that the backups in "
                        + target
                        + " are of this cluster ("
                        + reason
                        + "). Nothing was saved. Try again, or choose a new directory");
    }

    private <T> T download(Cluster cluster, String group, Output own, Receiver<T> receiver) {
        return cluster.retrying(() -> downloadFromAny(cluster, group, own, receiver));
    }

    private <T> T downloadFromAny(Cluster cluster, String group, Output own, Receiver<T> receiver) {
        List<String> reasons = new ArrayList<>();
        boolean retryable = false;
        boolean reached = false;
        for (String node : sources(cluster, group)) {
            try {
                // Compressing here spares the node's CPU, and lets it announce the length.
                return cluster.download(
                        node,
                        "/v1/backup",
                        new BackupRequest(group, false),
                        (body, length) -> {
                            try (Progress progress = own.progress("backup of " + group)) {
                                return receiver.receive(
                                        node, new MeteredStream(body, length, progress));
                            }
                        });
            } catch (CommandException e) {
                if (e.exit == Exit.UNAUTHORIZED || (e.exit == Exit.USAGE && source != null)) {
                    throw e;
                }
                retryable |= e.retryable;
                reached |= e.exit != Exit.UNREACHABLE;
                reasons.add(node + " (" + e.getMessage() + ")");
            } catch (IOException e) {
                reached = true;
                reasons.add(node + " (" + CommandException.describe(e) + ")");
            }
        }
        throw new CommandException(
                reached ? Exit.REFUSED : Exit.UNREACHABLE,
                "no backup was saved from " + String.join(" or ", reasons),
                retryable);
    }

    /** Returns the nodes to try. A set must have every group, so there --node only goes first. */
    private Set<String> sources(Cluster cluster, String group) {
        Set<String> nodes = new LinkedHashSet<>();
        if (source != null) {
            nodes.add(source.value());
        }
        if (source == null || isSet()) {
            nodes.addAll(cluster.group(group).fullReplicas(cluster.contact()));
        }
        return nodes;
    }

    private static Result saved(String node, Path file, BackupInfo info, Output own)
            throws IOException {
        Result result = result(node, file, info);
        own.text(
                "%s: saved and verified %s (%s, index %s, from %s)"
                        .formatted(
                                result.group(),
                                file,
                                Output.size(result.bytes()),
                                result.index(),
                                node));
        return result;
    }

    private static Result result(String node, Path file, BackupInfo info) throws IOException {
        return new Result(
                info.group().name(),
                node,
                file.toString(),
                Files.size(file),
                info.position().index());
    }
}
