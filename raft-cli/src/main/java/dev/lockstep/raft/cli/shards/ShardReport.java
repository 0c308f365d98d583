package dev.lockstep.raft.cli.shards;

import dev.lockstep.raft.admin.api.ShardHostsResult;
import dev.lockstep.raft.admin.api.ShardSetInfo;
import dev.lockstep.raft.admin.api.ShardSetInfo.Host;
import dev.lockstep.raft.admin.api.ShardSetInfo.Move;
import dev.lockstep.raft.admin.api.ShardSetInfo.Shard;
import dev.lockstep.raft.cli.console.Output;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Prints the status and the plans of shard sets as text. */
final class ShardReport {
    private final Output output;

    ShardReport(Output output) {
        this.output = output;
    }

    void status(ShardSetInfo set, String node, boolean allShards) {
        output.text(
                "Shard set %s %s (%sas seen from %s)."
                        .formatted(
                                set.name(),
                                set.settled() ? "is settled" : "has " + remaining(set),
                                set.shards().isEmpty()
                                        ? ""
                                        : "%s of %s, "
                                                .formatted(
                                                        Output.count(set.shards().size(), "shard"),
                                                        Output.count(set.replicas(), "replica")),
                                node));
        table(
                List.of("HOST", "STATE", "REPLICAS", "WANTED", "LEADS", "ZONE"),
                set.hosts().stream().map(ShardReport::row));
        if (allShards) {
            table(
                    List.of("GROUP", "LEADER", "VOTERS", "WANTED", "LEARNERS"),
                    Stream.concat(set.shards().stream(), Stream.of(set.directory()))
                            .map(ShardReport::row));
        }
        table(
                List.of("GROUP", "FROM", "TO", "STATE", "DETAIL"),
                set.moves().stream().map(ShardReport::row));
        if (set.settled()) {
            unlisted(set, Stream.empty());
        }
    }

    /** Prints each host's share and, in a dry run, each move. */
    void plan(ShardHostsResult plan, ShardSetInfo before) {
        output.text(
                "Shard set %s: %s to copy, and %s to change."
                        .formatted(
                                plan.set(),
                                Output.count(plan.copies(), "replica"),
                                Output.count(plan.changes().size(), "shard")));
        Map<String, Integer> now = new TreeMap<>();
        plan.replicas().keySet().forEach(node -> now.put(node, 0));
        before.hosts().forEach(host -> now.put(host.node(), host.replicas()));
        table(
                List.of("HOST", "REPLICAS", "WANTED", "TO LEAD"),
                now.entrySet().stream()
                        .map(
                                host ->
                                        List.of(
                                                host.getKey(),
                                                host.getValue(),
                                                plan.replicas().getOrDefault(host.getKey(), 0),
                                                plan.leaders().getOrDefault(host.getKey(), 0))));
        if (plan.dryRun()) {
            table(
                    List.of("GROUP", "FROM", "TO"),
                    plan.changes().stream()
                            .map(
                                    each ->
                                            List.of(
                                                    each.group(),
                                                    cell(each.from()),
                                                    cell(each.to()))));
        }
        output.text("");
    }

    void settled(ShardSetInfo set, ShardSetInfo before) {
        output.text("Shard set " + set.name() + " is settled on " + cell(set.listedHosts()) + ".");
        unlisted(set, before.hosts().stream().filter(Host::connected).map(Host::node));
    }

    /** Names the hosts that a settled set does not need. Those that run learn its directory. */
    private void unlisted(ShardSetInfo set, Stream<String> former) {
        Set<String> nodes = new TreeSet<>(set.directory().learners());
        former.forEach(nodes::add);
        set.listedHosts().forEach(nodes::remove);
        if (!nodes.isEmpty()) {
            output.text(
                    ("The set does not need %s, which you can stop. For a host"
                                    + " with other groups, first check 'lockstep status"
                                    + " --safe-to-stop NODE'.")
                            .formatted(String.join(", ", nodes)));
        }
    }

    private void table(List<String> header, Stream<? extends List<?>> rows) {
        List<List<?>> all = new ArrayList<>(rows.toList());
        if (!all.isEmpty()) {
            output.text("");
            output.table(header, all);
        }
    }

    private static List<?> row(Host host) {
        return List.of(
                host.node(),
                (host.listed() ? "listed" : "leaving") + (host.connected() ? "" : ", down"),
                host.replicas(),
                host.wanted(),
                host.leaders(),
                host.zone().isEmpty() ? "-" : host.zone());
    }

    private static List<?> row(Shard shard) {
        return List.of(
                shard.group(),
                Objects.requireNonNullElse(shard.leader(), "-"),
                cell(shard.voters()),
                cell(shard.wanted()),
                cell(shard.learners()));
    }

    private static List<?> row(Move move) {
        return List.of(
                move.group(), cell(move.from()), cell(move.to()), move.reason(), move.detail());
    }

    private static String cell(List<String> nodes) {
        return nodes.isEmpty() ? "-" : String.join(",", nodes);
    }

    static Map<String, List<Move>> byReason(ShardSetInfo set) {
        return set.moves().stream()
                .collect(Collectors.groupingBy(Move::reason, TreeMap::new, Collectors.toList()));
    }

    static String remaining(ShardSetInfo set) {
        return byReason(set).entrySet().stream()
                .map(each -> each.getValue().size() + " " + each.getKey())
                .collect(
                        Collectors.joining(
                                ", ", Output.count(set.moves().size(), "move") + " left: ", ""));
    }

    /** Returns one explanation for each reason that blocks moves. */
    static List<String> blocked(ShardSetInfo set) {
        return byReason(set).values().stream()
                .filter(moves -> moves.get(0).blocked())
                .map(ShardReport::explain)
                .toList();
    }

    /** Explains moves that have the same reason. */
    static String explain(List<Move> moves) {
        Move first = moves.get(0);
        return "%s blocks %s%s: %s. %s"
                .formatted(
                        first.reason(),
                        first.group(),
                        moves.size() > 1 ? " and " + (moves.size() - 1) + " more" : "",
                        first.detail(),
                        first.remedy());
    }
}
