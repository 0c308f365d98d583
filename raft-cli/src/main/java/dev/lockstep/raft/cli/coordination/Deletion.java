package dev.lockstep.raft.cli.coordination;

import dev.lockstep.raft.admin.api.DeleteResult;
import dev.lockstep.raft.admin.coordination.DeleteRequest;
import dev.lockstep.raft.cli.console.CommandException;
import dev.lockstep.raft.cli.console.Exit;
import dev.lockstep.raft.cli.console.Output;
import dev.lockstep.raft.cli.remote.Connection;
import java.io.IOException;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The arguments that select latches or atomic longs, which are deleted page by page. */
final class Deletion {
    @Parameters(paramLabel = "NAME", arity = "0..1", description = "The name of the one to delete.")
    @Nullable String name;

    @Option(
            names = "--prefix",
            paramLabel = "PREFIX",
            description = "Delete all whose names start with this.")
    @Nullable String prefix;

    @Option(names = "--all", description = "Delete all, whatever their names.")
    boolean all;

    @Option(names = "--yes", description = "Do not ask for confirmation.")
    boolean yes;

    /** The route that deletes one kind of structure, and the words for it. */
    record Kind(String path, String singular, String plural, String consequence) {}

    void run(Kind kind, Connection connection, CoordinationGroup.Selection selection, Output output)
            throws IOException {
        requireOne(name, prefix, all, "give either a NAME or --prefix, or --all");
        CoordinationGroup group = selection.open(connection);
        if (!yes) {
            output.confirm(
                    "This deletes %s in group %s. %s"
                            .formatted(describe(kind), group.name, kind.consequence()));
        }
        deletePages(
                kind,
                group,
                after -> new DeleteRequest(group.name, name, prefix, all, after),
                output);
    }

    private String describe(Kind kind) {
        if (name != null) {
            return "the " + kind.singular() + " '" + name + "'";
        }
        return "every " + kind.singular() + (all ? "" : " whose name starts with '" + prefix + "'");
    }

    /** Requires one selection. An empty prefix is none, because it may be an unset variable. */
    static void requireOne(
            @Nullable String name, @Nullable String prefix, boolean all, String usage) {
        if ((name != null ? 1 : 0) + (prefix != null ? 1 : 0) + (all ? 1 : 0) != 1) {
            throw new CommandException(Exit.USAGE, usage);
        }
        if ("".equals(prefix)) {
            throw new CommandException(
                    Exit.USAGE,
                    "--prefix is empty, so nothing was deleted; to delete everything, use --all");
        }
    }

    /** Sends the request for each position in turn, and prints the total. */
    static void deletePages(
            Kind kind,
            CoordinationGroup group,
            Function<@Nullable String, Object> request,
            Output output) {
        long deleted = 0;
        String next = null;
        do {
            DeleteResult page;
            try {
                page = group.change(kind.path(), request.apply(next), DeleteResult.class);
            } catch (CommandException e) {
                if (deleted > 0) {
                    output.warn(
                            summary(kind, deleted) + " before the failure; run the command again");
                }
                throw e;
            }
            deleted += page.deleted();
            next = page.next();
        } while (next != null);
        output.text(summary(kind, deleted));
        output.json(new DeleteResult(group.name, deleted, null));
    }

    private static String summary(Kind kind, long deleted) {
        return "deleted " + deleted + " " + (deleted == 1 ? kind.singular() : kind.plural());
    }
}
