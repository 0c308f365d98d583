package dev.lockstep.raft.cli.coordination;

import dev.lockstep.raft.admin.api.LatchPage;
import dev.lockstep.raft.cli.console.Output;
import dev.lockstep.raft.cli.remote.Connection;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** The {@code latches} commands. */
@Command(
        name = "latches",
        description = "Lists and deletes latches.",
        synopsisSubcommandLabel = "COMMAND")
public final class LatchesCommand {
    private static final Deletion.Kind KIND =
            new Deletion.Kind(
                    "/v1/latches/delete",
                    "latch",
                    "latches",
                    "Waiting clients continue as if the count had reached zero.");

    private final Connection connection;
    private final Output output;

    public LatchesCommand(Connection connection, Output output) {
        this.connection = connection;
        this.output = output;
    }

    @Command(description = "Lists the latches that are not zero.")
    void list(
            @Parameters(
                            paramLabel = "PREFIX",
                            arity = "0..1",
                            description = "The start of the names.")
                    @Nullable String prefix,
            @Mixin Paging paging,
            @Mixin CoordinationGroup.Selection selection) {
        CoordinationGroup group = selection.open(connection);

        Paging.Page<LatchPage.Latch> latches =
                paging.fetch(
                        output,
                        (after, limit) -> {
                            LatchPage page =
                                    group.get(
                                            "/v1/latches",
                                            CoordinationGroup.parameter("prefix", prefix)
                                                    + Paging.query(after, limit),
                                            LatchPage.class);
                            return new Paging.Page<>(page.latches(), page.next());
                        });
        List<List<?>> rows = new ArrayList<>();
        latches.rows().forEach(latch -> rows.add(List.of(latch.name(), latch.count())));
        output.table(List.of("LATCH", "COUNT"), rows);
        output.json(new LatchPage(group.name, latches.rows(), latches.next()));
    }

    @Command(description = "Sets latches to zero, which frees their space.")
    void delete(@Mixin Deletion deletion, @Mixin CoordinationGroup.Selection selection)
            throws IOException {
        deletion.run(KIND, connection, selection, output);
    }
}
