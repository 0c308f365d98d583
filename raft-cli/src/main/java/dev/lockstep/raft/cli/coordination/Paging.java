package dev.lockstep.raft.cli.coordination;

import dev.lockstep.raft.cli.console.CommandException;
import dev.lockstep.raft.cli.console.Exit;
import dev.lockstep.raft.cli.console.Output;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options that bound a list, which is fetched in as many pages as it takes. */
final class Paging {
    private static final int MAX_PAGE = 1000;

    @Option(names = "--limit", paramLabel = "N", description = "The most rows. Default: 1000.")
    int limit = MAX_PAGE;

    @Option(
            names = "--after",
            paramLabel = "NEXT",
            description = "Continue a list that was cut off.")
    @Nullable String after;

    /** Some rows, and the position of the rest if there are more. */
    record Page<T>(List<T> rows, @Nullable String next) {}

    interface Source<T> {
        Page<T> fetch(@Nullable String after, int limit);
    }

    static <T> List<T> all(Output output, Source<T> source) {
        Paging unlimited = new Paging();
        unlimited.limit = Integer.MAX_VALUE;
        return unlimited.fetch(output, source).rows();
    }

    <T> Page<T> fetch(Output output, Source<T> source) {
        if (limit < 1) {
            throw new CommandException(Exit.USAGE, "--limit must be at least 1");
        }
        List<T> rows = new ArrayList<>();
        String next = after;
        do {
            Page<T> page = source.fetch(next, Math.min(MAX_PAGE, limit - rows.size()));
            rows.addAll(page.rows());
            next = page.next();
        } while (next != null && rows.size() < limit);
        if (next != null) {
            output.warn(
                    "the list is cut off after "
                            + Output.count(rows.size(), "row")
                            + "; raise --limit, or continue with --after "
                            + quoted(next));
        }
        return new Page<>(rows, next);
    }

    /** A position can be a client's key, and the user may paste it into a shell. */
    private static String quoted(String position) {
        return "'" + position.replace("'", "'\\''") + "'";
    }

    static String query(@Nullable String after, int limit) {
        return CoordinationGroup.parameter("after", after)
                + CoordinationGroup.parameter("limit", limit);
    }
}
