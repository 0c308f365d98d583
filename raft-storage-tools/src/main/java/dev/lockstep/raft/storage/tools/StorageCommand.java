package dev.lockstep.raft.storage.tools;

import dev.lockstep.raft.model.ClusterId;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.runtime.backup.BackupReader;
import dev.lockstep.raft.runtime.options.OptionText;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.HelpCommand;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;
import picocli.CommandLine.TypeConversionException;

/** Defines the command line, with one method per subcommand. */
@Command(
        name = "lockstep-storage",
        description = {
            "Inspects, backs up and repairs the data directory of a stopped host. A "
                    + "directory that is in use is refused.",
            "cut, rescue, restore, restore-group, recover and recover-group explain the consequences, ask for "
                    + "confirmation and write a new directory.",
            "allow-founding, clear-fault, drop-group and move-snapshots also ask, and work in place.",
            "Repeat an interrupted command to finish it, or give it up with discard."
        },
        synopsisSubcommandLabel = "COMMAND",
        subcommands = HelpCommand.class,
        exitCodeListHeading = "Exit codes:%n",
        exitCodeList = {
            "0:success; no damage found",
            "1:damage or a recorded fault found",
            "2:invalid usage",
            "3:refused, not confirmed, or failed"
        })
final class StorageCommand {
    static final int DONE = 0;
    static final int CORRUPT = 1;
    static final int REFUSED = 3;

    /** The option of every command that asks before it writes. */
    static final class Confirmation {
        @Option(names = "--yes", description = "Do not ask for confirmation.")
        boolean yes;
    }

    /** The option of every command that writes a new directory. */
    static final class Target {
        @Option(
                names = "--into",
                paramLabel = "DIRECTORY",
                required = true,
                description = "A new or empty directory for the result.")
        private @Nullable Path directory;

        Path directory() {
            return Objects.requireNonNull(directory);
        }
    }

    /** The option of every command that creates a cluster. */
    static final class NewCluster {
        @Option(
                names = "--cluster",
                paramLabel = "NAME",
                required = true,
                description = "The name of the new cluster.")
        private @Nullable ClusterId id;

        ClusterId id() {
            return Objects.requireNonNull(id);
        }
    }

    /** The options of every command that restores a backup. */
    static final class Floors {
        @Option(
                names = "--index-floor",
                paramLabel = "N",
                description =
                        "The offset added to indexes. Default: derived from"
                                + " the clock to exceed earlier restores, or 1000000 "
                                + "for a backup without a snapshot.")
        @Nullable Long index;

        @Option(
                names = "--term-floor",
                paramLabel = "N",
                description =
                        "The offset added to terms. Default: derived from "
                                + "the clock to exceed earlier restores.")
        @Nullable Long term;
    }

    private final BufferedReader in;

    @Option(
            names = {"-V", "--version"},
            versionHelp = true,
            description = "Show the version.")
    boolean version;

    @Spec private @Nullable CommandSpec spec;

    private StorageCommand(BufferedReader in) {
        this.in = in;
    }

    /**
     * @param in the source of the operator's confirmations
     */
    static CommandLine line(BufferedReader in) {
        CommandLine line = new CommandLine(new StorageCommand(in)).setExpandAtFiles(false);
        line.getCommandSpec().version("lockstep-storage " + RaftHost.libraryVersion());
        line.registerConverter(Path.class, name(OptionText::path));
        line.registerConverter(GroupId.class, name(GroupId::of));
        line.registerConverter(ClusterId.class, name(ClusterId::new));
        line.registerConverter(NodeId.class, name(NodeId::of));
        line.setExecutionExceptionHandler(
                (e, command, unused) -> {
                    String what =
                            e instanceof IOException && e.getMessage() != null
                                    ? e.getMessage()
                                    : e.toString();
                    command.getErr().println("lockstep-storage: " + what);
                    return REFUSED;
                });
        return line;
    }

    @Command(description = "Prints the host's identity and the state of each group.")
    int inspect(@Parameters(paramLabel = "DIRECTORY") Path directory) throws IOException {
        try (DataDirectory opened = DataDirectory.shared(directory)) {
            return new InspectCommand(opened, terminal()).run() ? DONE : CORRUPT;
        }
    }

    @Command(
            description = {
                "Checks a data directory, a backup file or a backup set. Changes nothing.",
                "Reads every block, batch, record and snapshot, and reports the effect of any"
                        + " corruption."
            })
    int verify(
            @Parameters(
                            paramLabel = "PATH",
                            arity = "1..*",
                            description =
                                    "A data directory, a backup file, or the directory or manifest"
                                            + " of a backup set. Several backups are checked together.")
                    List<Path> paths,
            @Option(
                            names = "--complete",
                            description = "Fail if the sets lack a group that other hosts have.")
                    boolean complete)
            throws IOException {
        for (Path path : paths) {
            if (!VerifyBackupCommand.accepts(path)) {
                return verifyDirectory(path, paths.size() == 1 && !complete);
            }
        }
        return new VerifyBackupCommand(terminal()).run(paths, complete) ? DONE : CORRUPT;
    }

    private int verifyDirectory(Path path, boolean mayBeDataDirectory) throws IOException {
        if (!Files.isDirectory(path)) {
            throw new RefusedException(
                    path
                            + " does not exist, or is not a file or directory. Name a backup, a"
                            + " backup set, or the data directory of a stopped host.");
        }
        VerifyBackupCommand.refuseParentOfSets(path);
        if (!mayBeDataDirectory) {
            throw new RefusedException(
                    path
                            + " is not a backup or a backup set. Nothing was checked. Verify a data"
                            + " directory alone, and without --complete.");
        }
        try (DataDirectory opened = DataDirectory.shared(path)) {
            return new VerifyCommand(opened, terminal()).run() ? DONE : CORRUPT;
        }
    }

    @Command(
            description = "Prints the records of a group, in the order in which they were written.")
    int dump(
            @Parameters(paramLabel = "DIRECTORY") Path directory,
            @Option(
                            names = "--group",
                            paramLabel = "GROUP",
                            required = true,
                            description = "The group to print.")
                    GroupId group,
            @Option(
                            names = "--from",
                            paramLabel = "INDEX",
                            defaultValue = "0",
                            description =
                                    "The first index to print. If above 0, only entries are printed.")
                    long from,
            @Option(names = "--to", paramLabel = "INDEX", description = "The last index to print.")
                    @Nullable Long to,
            @Option(names = "--payload", description = "Also print payloads, in hexadecimal.")
                    boolean payload)
            throws IOException {
        try (DataDirectory opened = DataDirectory.shared(directory)) {
            Groups.check(opened, group);
            long until = to == null ? Long.MAX_VALUE : to;
            DumpCommand dump = new DumpCommand(terminal(), group, from, until, payload);
            return dump.run(opened) ? DONE : CORRUPT;
        }
    }

    @Command(
            description =
                    "Backs up a group's latest snapshot and the log after it to one "
                            + "checksummed file.")
    int export(
            @Parameters(paramLabel = "DIRECTORY") Path directory,
            @Option(
                            names = "--group",
                            paramLabel = "GROUP",
                            required = true,
                            description = "The group to back up.")
                    GroupId group,
            @Option(
                            names = "--to",
                            paramLabel = "FILE",
                            required = true,
                            description = "The backup file to create.")
                    Path to)
            throws IOException {
        try (DataDirectory opened = DataDirectory.shared(directory)) {
            new ExportCommand(opened, terminal()).run(group, to);
            return DONE;
        }
    }

    @Command(
            description = {
                "Copies a directory, truncating one group's log after an index, or "
                        + "each damaged group's log at the damage.",
                "A truncated replica gets a new incarnation and must rejoin before it can vote."
            })
    int cut(
            @Parameters(paramLabel = "DIRECTORY") Path directory,
            @Mixin Target target,
            @Option(names = "--group", paramLabel = "GROUP", description = "The group to truncate.")
                    @Nullable GroupId group,
            @Option(
                            names = "--after",
                            paramLabel = "INDEX",
                            description = "The last index to keep.")
                    @Nullable Long after,
            @Option(
                            names = "--at-damage",
                            description =
                                    "Truncate each group that lost data at the point of loss.")
                    boolean atDamage,
            @Mixin Confirmation confirmation)
            throws IOException {
        if (atDamage ? group != null || after != null : group == null || after == null) {
            throw new ParameterException(
                    spec().subcommands().get("cut"),
                    "specify either --at-damage, or both --group and --after");
        }
        return keepingOwner(
                directory,
                target.directory(),
                () -> {
                    try (DataDirectory opened = DataDirectory.exclusive(directory)) {
                        if (!needsRun(target, directory, confirmation)) {
                            return DONE;
                        }
                        CutCommand cut = new CutCommand(opened, terminal(), target.directory());
                        if (group != null && after != null) {
                            cut.afterIndex(group, after, confirmation.yes);
                        } else {
                            cut.atDamage(confirmation.yes);
                        }
                        return DONE;
                    }
                });
    }

    @Command(
            description = {
                "Creates a host of a new cluster from backups, or from several hosts' sets.",
                "Needs --voters or --keep-voters. Terms and indexes are raised above those of the old"
                        + " cluster."
            })
    int restore(
            @Parameters(
                            paramLabel = "BACKUP",
                            arity = "1..*",
                            description = "A backup file, or the directory of a backup set.")
                    List<Path> backups,
            @Option(
                            names = "--allow-incomplete",
                            description =
                                    "Restore backups that are not exactly a complete set. Missing groups are lost.")
                    boolean allowIncomplete,
            @Mixin Target target,
            @Mixin NewCluster cluster,
            @Option(
                            names = "--node",
                            paramLabel = "NAME",
                            required = true,
                            description = "The host's name in the new cluster.")
                    NodeId node,
            @Option(
                            names = "--voters",
                            paramLabel = "NAME",
                            split = ",",
                            description =
                                    "All full voters of the new cluster, as names or as the peers list."
                                            + " Restore the same backups on each.")
                    @Nullable List<String> voterNames,
            @Option(
                            names = "--keep-voters",
                            description =
                                    "Give each group the full voters that it had; with --voters, only"
                                            + " the listed ones. Restore the same backups on every node.")
                    boolean keepVoters,
            @Option(
                            names = "--witnesses",
                            paramLabel = "NAME",
                            split = ",",
                            defaultValue = "${env:LOCKSTEP_WITNESSES}",
                            description =
                                    "The witnesses of the new cluster, which are refused as voters."
                                            + " Default: LOCKSTEP_WITNESSES, or those in the backup.")
                    @Nullable List<String> witnesses,
            @Mixin Floors floors,
            @Mixin Confirmation confirmation)
            throws IOException {
        checkFloor("restore", floors.index);
        checkFloor("restore", floors.term);
        if (voterNames == null && !keepVoters) {
            throw new ParameterException(
                    spec().subcommands().get("restore"),
                    "name the voters of the new cluster with --voters or --keep-voters, and restore on"
                            + " each of them. To restore on this node alone, pass --voters="
                            + node);
        }
        RestorePlacement placement;
        try {
            placement = RestorePlacement.parse(node, voterNames, keepVoters);
        } catch (IllegalArgumentException e) {
            throw new ParameterException(
                    spec().subcommands().get("restore"), "invalid --voters: " + e.getMessage());
        }
        return keepingOwner(
                null,
                target.directory(),
                () -> {
                    if (!needsRun(target, null, confirmation)) {
                        return DONE;
                    }
                    new RestoreCommand(
                                    terminal(),
                                    new RestoreSources(terminal(), backups, allowIncomplete),
                                    target.directory())
                            .run(
                                    cluster.id(),
                                    placement,
                                    witnesses,
                                    floors.index,
                                    floors.term,
                                    confirmation.yes);
                    return DONE;
                });
    }

    @Command(
            description = {
                "Creates a new cluster from one surviving replica after a permanent "
                        + "loss of quorum.",
                "Entries committed without this replica are lost, and so are the groups that it"
                        + " lacks. To keep those, use recover-group."
            })
    int recover(
            @Parameters(paramLabel = "DIRECTORY") Path directory,
            @Mixin Target target,
            @Mixin NewCluster cluster,
            @Option(
                            names = "--group",
                            paramLabel = "GROUP",
                            description = "A group to recover; repeatable. Default: all groups.")
                    @Nullable List<GroupId> groups,
            @Option(
                            names = "--term-floor",
                            paramLabel = "N",
                            description =
                                    "The offset added to the term. Default: derived "
                                            + "from the clock to exceed earlier restores.")
                    @Nullable Long termFloor,
            @Mixin Padding padding,
            @Mixin Confirmation confirmation)
            throws IOException {
        checkPadding("recover", padding);
        checkFloor("recover", termFloor);
        return keepingOwner(
                directory,
                target.directory(),
                () -> {
                    try (DataDirectory opened = DataDirectory.exclusive(directory)) {
                        if (!needsRun(target, directory, confirmation)) {
                            return DONE;
                        }
                        new RecoverCommand(opened, terminal(), target.directory())
                                .run(
                                        cluster.id(),
                                        groups == null ? List.of() : groups,
                                        padding.entries,
                                        termFloor,
                                        confirmation.yes);
                        return DONE;
                    }
                });
    }

    @Command(
            name = "recover-group",
            description = {
                "Recovers groups that have permanently lost their quorum from one surviving replica."
                        + " The cluster keeps its name and its other groups.",
                "Entries committed without this replica are lost."
            })
    int recoverGroup(
            @Parameters(paramLabel = "DIRECTORY") Path directory,
            @Mixin Target target,
            @Option(
                            names = "--group",
                            paramLabel = "GROUP",
                            required = true,
                            description = "A group to recover; repeatable.")
                    List<GroupId> groups,
            @Mixin Padding padding,
            @Option(
                            names = "--term-floor",
                            paramLabel = "N",
                            description =
                                    "The offset added to the term. Default: derived "
                                            + "from the clock to exceed earlier restores.")
                    @Nullable Long termFloor,
            @Mixin Confirmation confirmation)
            throws IOException {
        checkPadding("recover-group", padding);
        checkFloor("recover-group", termFloor);
        return keepingOwner(
                directory,
                target.directory(),
                () -> {
                    try (DataDirectory opened = DataDirectory.exclusive(directory)) {
                        if (needsRun(target, directory, confirmation)) {
                            new RecoverGroupCommand(opened, terminal(), target.directory())
                                    .run(groups, padding.entries, termFloor, confirmation.yes);
                        }
                        return DONE;
                    }
                });
    }

    @Command(
            name = "restore-group",
            description = {
                "Restores groups or shards from their backups onto one host. The cluster"
                        + " keeps its name and its other groups.",
                "Writes to these groups after the backup are lost."
            })
    int restoreGroup(
            @Parameters(paramLabel = "DIRECTORY") Path directory,
            @Mixin Target target,
            @Option(
                            names = "--group",
                            paramLabel = "GROUP",
                            required = true,
                            description = "A group to restore; repeatable.")
                    List<GroupId> groups,
            @Option(
                            names = "--from",
                            paramLabel = "BACKUP",
                            required = true,
                            description =
                                    "A backup file or set; repeatable. The newest backup in the sets is used.")
                    List<Path> from,
            @Option(
                            names = "--from-cluster",
                            paramLabel = "NAME",
                            description = "The cluster of the backups. Default: this host's.")
                    @Nullable ClusterId source,
            @Option(
                            names = "--replace",
                            description =
                                    "Give up this host's replica even if the backup is not newer.")
                    boolean replace,
            @Mixin Floors floors,
            @Mixin Confirmation confirmation)
            throws IOException {
        checkFloor("restore-group", floors.index);
        checkFloor("restore-group", floors.term);
        RestoreSources sources = new RestoreSources(terminal(), from, false);
        return keepingOwner(
                directory,
                target.directory(),
                () -> {
                    try (DataDirectory opened = DataDirectory.exclusive(directory)) {
                        if (!needsRun(target, directory, confirmation)) {
                            return DONE;
                        }
                        List<RaisedBackup> backups = new ArrayList<>();
                        for (BackupReader backup : sources.open(groups)) {
                            backups.add(RaisedBackup.of(backup, floors.index, floors.term));
                        }
                        new RestoreGroupCommand(opened, terminal(), target.directory())
                                .run(backups, source, replace, confirmation.yes);
                        return DONE;
                    }
                });
    }

    @Command(
            name = "drop-group",
            description = {
                "Deletes this host's replica of a group that was recovered without it.",
                "The host keeps its other groups."
            })
    int dropGroup(
            @Parameters(paramLabel = "DIRECTORY") Path directory,
            @Option(
                            names = "--group",
                            paramLabel = "GROUP",
                            required = true,
                            description = "A group whose replica to delete; repeatable.")
                    List<GroupId> groups,
            @Mixin Confirmation confirmation)
            throws IOException {
        return keepingOwner(
                directory,
                null,
                () -> {
                    new DropGroupCommand(directory, terminal()).run(groups, confirmation.yes);
                    return DONE;
                });
    }

    @Command(
            description = {
                "Copies the readable data of a directory from a failing disk.",
                "Unreadable data is treated as corrupt, and the affected groups lose it."
            })
    int rescue(
            @Parameters(paramLabel = "DIRECTORY") Path directory,
            @Mixin Target target,
            @Mixin Confirmation confirmation)
            throws IOException {
        return keepingOwner(
                directory,
                target.directory(),
                () -> {
                    try (DataDirectory opened = DataDirectory.forRescue(directory, terminal())) {
                        if (!needsRun(target, directory, confirmation)) {
                            return DONE;
                        }
                        new RescueCommand(terminal(), target.directory())
                                .run(opened, confirmation.yes);
                        return DONE;
                    }
                });
    }

    @Command(
            name = "allow-founding",
            description = {
                "Lets a host bootstrap new groups again after corruption destroyed "
                        + "its list of groups.",
                "Until then, the host treats every unknown group as one whose state was lost."
            })
    int allowFounding(
            @Parameters(paramLabel = "DIRECTORY") Path directory, @Mixin Confirmation confirmation)
            throws IOException {
        return keepingOwner(
                directory,
                null,
                () -> {
                    new AllowFoundingCommand(directory, terminal()).run(confirmation.yes);
                    return DONE;
                });
    }

    @Command(
            name = "clear-fault",
            description = {
                "Lets replicas that a recorded fault has halted run again with the same state.",
                "This repairs nothing. Replace the member instead if a healthy majority exists."
            })
    int clearFault(
            @Parameters(paramLabel = "DIRECTORY") Path directory,
            @Option(
                            names = "--group",
                            paramLabel = "GROUP",
                            description = "The group whose fault to clear. Default: all faults.")
                    @Nullable GroupId group,
            @Mixin Confirmation confirmation)
            throws IOException {
        return keepingOwner(
                directory,
                null,
                () -> {
                    try (DataDirectory opened = DataDirectory.exclusive(directory)) {
                        new ClearFaultCommand(opened, terminal()).run(group, confirmation.yes);
                        return DONE;
                    }
                });
    }

    @Command(
            name = "move-snapshots",
            description = {
                "Moves the snapshots to a separate volume, to another one, or back.",
                "The originals are deleted last. Repeat the command if it is interrupted."
            })
    int moveSnapshots(
            @Parameters(paramLabel = "DIRECTORY") Path directory,
            @Option(
                            names = "--to",
                            paramLabel = "DIRECTORY",
                            description =
                                    "A new or empty directory, or the new path of the present volume.")
                    @Nullable Path to,
            @Option(names = "--back", description = "Keep the snapshots in the data directory.")
                    boolean back,
            @Option(
                            names = "--lost",
                            description =
                                    "Give up the present volume. Replicas fetch their state again.")
                    boolean lost,
            @Option(
                            names = "--claim",
                            description =
                                    "Take over the volume at --to from a directory that"
                                            + " was copied here and no longer exists.")
                    boolean claim,
            @Mixin Confirmation confirmation)
            throws IOException {
        if (back == (to != null)) {
            throw new ParameterException(
                    spec().subcommands().get("move-snapshots"), "specify either --to or --back");
        }
        if (claim && (back || lost)) {
            throw new ParameterException(
                    spec().subcommands().get("move-snapshots"),
                    "--claim needs --to, and excludes --lost");
        }
        return keepingOwner(
                directory,
                to,
                () -> {
                    try (DataDirectory opened = DataDirectory.exclusive(directory)) {
                        new MoveSnapshotsCommand(opened, terminal())
                                .run(to, lost, claim, confirmation.yes);
                        return DONE;
                    }
                });
    }

    @Command(
            description = {
                "Gives up an interrupted restore, recover, cut, rescue or move-snapshots.",
                "Deletes what it left. To finish the command instead, repeat it."
            })
    int discard(
            @Parameters(paramLabel = "DIRECTORY", description = "The directory that hosts refuse.")
                    Path directory,
            @Option(
                            names = "--source",
                            paramLabel = "DIRECTORY",
                            description =
                                    "The directory that recover, cut or rescue read, to undo its retirement.")
                    @Nullable Path source,
            @Mixin Confirmation confirmation)
            throws IOException {
        return keepingOwner(
                source == null ? directory : source,
                null,
                () -> {
                    new DiscardCommand(directory, terminal()).run(source, confirmation.yes);
                    return DONE;
                });
    }

    private interface Action {
        int run() throws IOException;
    }

    /** Runs a command that creates or replaces a host's files; see {@link Ownership}. */
    private int keepingOwner(@Nullable Path source, @Nullable Path target, Action command)
            throws IOException {
        try (Ownership ownership = new Ownership(source, target, terminal())) {
            int exit = command.run();
            ownership.succeeded();
            return exit;
        }
    }

    /** Undoes an interrupted attempt. Returns false if that attempt had completed the target. */
    private boolean needsRun(Target target, @Nullable Path source, Confirmation confirmation)
            throws IOException {
        return new InterruptedCommand(terminal(), target.directory(), source)
                .prepareRetry(confirmation.yes);
    }

    private void checkFloor(String command, @Nullable Long floor) {
        if (floor != null && floor < 0) {
            throw new ParameterException(
                    spec().subcommands().get(command), "a floor must not be negative: " + floor);
        }
    }

    private Terminal terminal() {
        return new Terminal(in, spec().commandLine().getOut());
    }

    private CommandSpec spec() {
        return Objects.requireNonNull(spec);
    }

    private static <T> ITypeConverter<T> name(Function<String, T> of) {
        return text -> {
            try {
                return of.apply(text);
            } catch (IllegalArgumentException e) {
                throw new TypeConversionException(String.valueOf(e.getMessage()));
            }
        };
    }

    static final class Padding {
        @Option(
                names = "--index-floor",
                paramLabel = "N",
                defaultValue = "" + RestoreCommand.DEFAULT_PADDING,
                description =
                        "The number of no-op entries that raise the index. Default: ${DEFAULT-VALUE}.")
        long entries;
    }

    private void checkPadding(String command, Padding padding) {
        checkFloor(command, padding.entries);
        if (padding.entries > RestoreCommand.MAX_PADDING) {
            throw new ParameterException(
                    spec().subcommands().get(command),
                    "--index-floor must be at most " + RestoreCommand.MAX_PADDING);
        }
    }
}
