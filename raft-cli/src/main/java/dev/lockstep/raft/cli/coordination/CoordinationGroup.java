package dev.lockstep.raft.cli.coordination;

import dev.lockstep.raft.cli.console.CommandException;
import dev.lockstep.raft.cli.console.Exit;
import dev.lockstep.raft.cli.remote.Cluster;
import dev.lockstep.raft.cli.remote.Connection;
import dev.lockstep.raft.cli.remote.GroupView;
import dev.lockstep.raft.model.GroupId;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Sends requests about one coordination group to a member that can serve them. */
final class CoordinationGroup {
    private static final String DEFAULT_NAME = "coordination";

    /** How a node of any release refuses a request with a field that it does not know. */
    private static final String UNKNOWN_FIELD = "the body must be a JSON object with fields from";

    /** As long as a member waits for a read, and several times the default election timeout. */
    private static final Duration LEADER_WAIT = Duration.ofSeconds(5);

    /** The option that chooses the group. */
    static final class Selection {
        @Option(
                names = {"-g", "--group"},
                paramLabel = "GROUP",
                description = "Default: the only coordination group, or 'coordination'.")
        @Nullable GroupId named;

        CoordinationGroup open(Connection connection) {
            Cluster cluster = connection.open();
            return new CoordinationGroup(
                    cluster, named != null ? named.name() : defaultName(cluster));
        }
    }

    final String name;
    private final Cluster cluster;

    /** The member that served the last request. */
    private @Nullable String member;

    private @Nullable Consumer<CommandException> onRetry;

    private CoordinationGroup(Cluster cluster, String name) {
        this.cluster = cluster;
        this.name = name;
    }

    private static String defaultName(Cluster cluster) {
        List<String> names = cluster.coordinationGroups();
        if (names.isEmpty()) {
            requireDefaultGroup(cluster);
        }
        if (names.isEmpty() || names.contains(DEFAULT_NAME)) {
            return DEFAULT_NAME;
        }
        if (names.size() > 1) {
            throw new CommandException(
                    Exit.USAGE,
                    "there are "
                            + names.size()
                            + " coordination groups, such as "
                            + names.get(0)
                            + "; use --group");
        }
        return GroupId.of(names.get(0)).name();
    }

    /** The node that was asked may have no replica of it. */
    private static void requireDefaultGroup(Cluster cluster) {
        try {
            var unused = cluster.group(DEFAULT_NAME);
        } catch (CommandException e) {
            if ("NO_SUCH_GROUP".equals(e.code)) {
                throw new CommandException(
                        e.exit,
                        "no coordination group was found, so there are no locks, leases or maps. A"
                                + " service opens one with Coordination.open(host). If another node"
                                + " has one that is not named 'coordination', use --group");
            }
        }
    }

    /**
     * Sets a listener for the failures after which another member may be tried. Requests then keep
     * trying while the group has no leader, since the user is told of the delay.
     */
    void onRetry(Consumer<CommandException> listener) {
        onRetry = listener;
    }

    /** Sends a GET. The query is a series of {@link #parameter}s. */
    <T> T get(String path, String query, Class<T> type) {
        return call(node -> cluster.list(node, path + "?group=" + name + query, type));
    }

    <T> T query(String path, Object request, Class<T> type) {
        return call(node -> cluster.query(node, path, request, type));
    }

    <T> T change(String path, Object request, Class<T> type) {
        return call(node -> cluster.post(node, path, request, type));
    }

    /** Encodes a query parameter, or nothing if it has no value. */
    static String parameter(String name, @Nullable Object value) {
        return value == null
                ? ""
                : "&" + name + "=" + URLEncoder.encode(value.toString(), StandardCharsets.UTF_8);
    }

    private <T> T call(Function<String, T> request) {
        long startNanos = System.nanoTime();
        return cluster.retrying(
                () -> {
                    String last = member;
                    if (last == null) {
                        return callAnyMember(request, startNanos);
                    }
                    member = null;
                    try {
                        return callMember(last, request);
                    } catch (CommandException e) {
                        rethrowIfFinal(e);
                        return callAnyMember(request, startNanos);
                    }
                });
    }

    /**
     * Reports the first failure, unless it only says that a node is down and a later one says more.
     */
    private <T> T callAnyMember(Function<String, T> request, long startNanos) {
        GroupView view = cluster.group(name);
        if (onRetry == null && !view.isFromLeader()) {
            requireLeader(view, startNanos);
        }
        CommandException failure = null;
        for (String node : view.fullReplicas(cluster.contact())) {
            try {
                return callMember(node, request);
            } catch (CommandException e) {
                rethrowIfFinal(e);
                if (failure == null
                        || failure.exit == Exit.UNREACHABLE && e.exit != Exit.UNREACHABLE) {
                    failure = e;
                }
            }
        }
        throw Objects.requireNonNull(failure);
    }

    /** Without a leader, each member in turn would hold the request until it timed out. */
    private void requireLeader(GroupView view, long startNanos) {
        try {
            view.leader();
        } catch (CommandException e) {
            throw new CommandException(
                    e.exit,
                    "group " + name + ": " + e.getMessage(),
                    System.nanoTime() - startNanos < LEADER_WAIT.toNanos());
        }
    }

    private <T> T callMember(String node, Function<String, T> request) {
        try {
            T response = request.apply(node);
            member = node;
            return response;
        } catch (CommandException e) {
            boolean isFieldUnknown =
                    "BAD_REQUEST".equals(e.code)
                            && String.valueOf(e.getMessage()).contains(UNKNOWN_FIELD);
            throw isFieldUnknown ? CommandException.olderRelease(node) : e;
        }
    }

    /** Rethrows a failure unless it had no effect and another member might succeed. */
    private void rethrowIfFinal(CommandException e) {
        if (!e.retryable && !e.unsupported && e.exit != Exit.UNREACHABLE) {
            throw e;
        }
        if (onRetry != null) {
            onRetry.accept(e);
        }
    }
}
