package dev.lockstep.raft.cli.coordination;

import dev.lockstep.raft.admin.api.AtomicLongPage;
import dev.lockstep.raft.admin.coordination.AtomicLongPageRequest;
import dev.lockstep.raft.cli.console.Output;
import dev.lockstep.raft.cli.remote.Connection;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** The {@code atomic-longs} commands. */
@Command(
        name = "atomic-longs",
        description = "Lists and deletes atomic longs.",
        synopsisSubcommandLabel = "COMMAND")
public final class AtomicLongsCommand {
    private static final Deletion.Kind KIND =
            new Deletion.Kind(
                    "/v1/atomic-longs/delete",
                    "atomic long",
                    "atomic longs",
                    "Clients then read zero, so a sequence repeats its numbers.");

    private final Connection connection;
    private final Output output;

    public AtomicLongsCommand(Connection connection, Output output) {
        this.connection = connection;
        this.output = output;
    }

    @Command(description = "Lists the atomic longs that are not zero.")
    void list(
            @Parameters(
                            paramLabel = "PREFIX",
                            arity = "0..1",
                            description = "The start of the names.")
                    @Nullable String prefix,
            @Mixin Paging paging,
            @Mixin CoordinationGroup.Selection selection) {
        CoordinationGroup group = selection.open(connection);

        Paging.Page<AtomicLongPage.Entry> entries =
                paging.fetch(
                        output,
                        (after, limit) -> {
                            AtomicLongPage page =
                                    group.query(
                                            "/v1/atomic-longs/list",
                                            new AtomicLongPageRequest(
                                                    group.name, prefix, after, limit),
                                            AtomicLongPage.class);
                            return new Paging.Page<>(page.atomicLongs(), page.next());
                        });
        List<List<?>> rows = new ArrayList<>();
        entries.rows().forEach(entry -> rows.add(List.of(entry.name(), entry.value())));
        output.table(List.of("NAME", "VALUE"), rows);
        output.json(new AtomicLongPage(group.name, entries.rows(), entries.next()));
    }

    @Command(description = "Sets atomic longs to zero, which frees their space.")
    void delete(@Mixin Deletion deletion, @Mixin CoordinationGroup.Selection selection)
            throws IOException {
        deletion.run(KIND, connection, selection, output);
    }
}
