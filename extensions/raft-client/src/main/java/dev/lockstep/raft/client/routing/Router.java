package dev.lockstep.raft.client.routing;

import dev.lockstep.raft.client.wire.Address;
import dev.lockstep.raft.client.wire.Request;
import dev.lockstep.raft.client.wire.Response;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.Overloaded;
import dev.lockstep.raft.model.RaftException;
import dev.lockstep.raft.runtime.request.Reachability;
import io.netty.util.NetUtil;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the host for one group's requests. While that host leads and responds, only it is probed.
 * Otherwise all known hosts are, and the best wins: the leader of the latest term, else a follower
 * (which forwards), else a leaderless replica (which serves local reads). A client that has had to
 * settle for a follower probes the others only now and then, so that it holds one connection, not
 * one per host. An address that may be a load balancer's is dialled again while it is silent or
 * offers no leader. Runs on the event loop.
 */
final class Router {
    private static final long MIN_PROBE_MILLIS = 20;
    private static final long MAX_PROBE_MILLIS = 320;
    private static final long SEARCH_PAUSE_MILLIS = 3000;

    /** Receives the router's decisions. */
    interface Listener {
        void targetChanged();

        /** Reports that the group has another history. No host is the target at that moment. */
        void historyChanged();

        /** Reports that every known host has refused this client. */
        void refused(RaftException cause);
    }

    private final String group;
    private final ClientRuntime client;
    private final Listener listener;
    private final GroupHistory history;
    private final Map<Connection, Response.View> views = new HashMap<>();
    private final Set<Address> probing = new HashSet<>();
    private final Set<Address> redialled = new HashSet<>();
    private final Map<Address, RaftException> problems = new LinkedHashMap<>();
    private final Set<Address> members = new LinkedHashSet<>();
    private @Nullable Connection target;
    private long intervalMillis = MIN_PROBE_MILLIS;
    private long waitMillis;
    private long leaderlessMillis;

    /** The time for which a follower that works is the only host to be probed. */
    private long pauseMillis;

    Router(String group, ClientRuntime client, Listener listener) {
        this.group = group;
        this.client = client;
        this.listener = listener;
        history = client.history(group);
    }

    @Nullable Connection target() {
        return target == null || target.isClosed() ? null : target;
    }

    Set<Address> members() {
        return members;
    }

    /** Returns whether a host was last seen following the target's leader, or a later one. */
    boolean isCurrent(Connection connection) {
        Response.View view = views.get(connection);
        Response.View best = views.get(target);
        return view != null
                && !connection.isClosed()
                && view.hasLeader()
                && (best == null || view.term() >= best.term());
    }

    /** Returns whether a host was last seen in an earlier term than the target. */
    boolean isInEarlierTerm(Connection connection) {
        Response.View view = views.get(connection);
        Response.View best = views.get(target);
        return view != null && best != null && view.term() < best.term();
    }

    /** Returns whether the hosts report that the group is not open, and no member may be down. */
    boolean isGroupMissing() {
        return target() == null
                && problems.keySet().stream().anyMatch(this::lacksGroup)
                && members.stream().allMatch(this::lacksGroup);
    }

    /** Returns whether a response to a probe may still arrive. */
    boolean isProbing() {
        return !probing.isEmpty();
    }

    private boolean lacksGroup(Address host) {
        return problems.get(host) instanceof NotDone notDone
                && notDone.reason() == NotDone.Reason.CLOSED;
    }

    /** Adds to {@link #diagnosis} the advice that belongs only in the log. */
    String warning() {
        boolean dialsNames =
                candidates().stream()
                        .anyMatch(
                                each ->
                                        NetUtil.createByteArrayFromIpAddressString(each.host())
                                                == null);
        return diagnosis() + (dialsNames && !isGroupMissing() ? OutageWarning.dnsAdvice() : "");
    }

    /** Explains why requests get no response. */
    String diagnosis() {
        Connection current = target();
        if (current != null) {
            return "the host in use is " + current.address();
        }
        return problems.isEmpty()
                ? "none of "
                        + candidates()
                        + " has responded. Check that they are client ports, and that both ends or neither use TLS"
                : problemsOfHosts();
    }

    private String problemsOfHosts() {
        return String.join(
                "; ", problems.values().stream().map(RaftException::getMessage).toList());
    }

    Reachability.@Nullable Problem problem() {
        Connection current = target();
        if (current == null) {
            return new Reachability.Problem(diagnosis(), false);
        }
        if (leads(current)) {
            return null;
        }
        return new Reachability.Problem(
                diagnosis()
                        + (isCurrent(current) ? "" : ", which knows no leader")
                        + (problems.isEmpty() ? "" : "; " + problemsOfHosts()),
                true);
    }

    /** Probes at the next tick, because a request has failed. */
    void suspect() {
        waitMillis = 0;
        pauseMillis = 0;
        client.ticker().speedUp();
    }

    void tick(long elapsedMillis) {
        waitMillis -= elapsedMillis;
        pauseMillis -= elapsedMillis;
        boolean offersLeader = target != null && isCurrent(target) && !target.isSilent();
        leaderlessMillis = offersLeader ? 0 : leaderlessMillis + elapsedMillis;
        if (waitMillis > 0) {
            return;
        }
        views.keySet().removeIf(Connection::isFinished);
        Connection current = target();
        boolean works =
                current != null && isCurrent(current) && !probing.contains(current.address());
        if (current != null && works && (leads(current) || pauseMillis > 0)) {
            if (leads(current)) {
                intervalMillis = MIN_PROBE_MILLIS;
            }
            waitMillis = MAX_PROBE_MILLIS;
            probe(current.address());
        } else {
            client.ticker().speedUp();
            pauseMillis =
                    works && (intervalMillis == MAX_PROBE_MILLIS || isAtConnectionLimit())
                            ? SEARCH_PAUSE_MILLIS
                                    + ThreadLocalRandom.current().nextLong(SEARCH_PAUSE_MILLIS)
                            : 0;
            waitMillis = intervalMillis + ThreadLocalRandom.current().nextLong(intervalMillis / 2);
            intervalMillis = Math.min(2 * intervalMillis, MAX_PROBE_MILLIS);
            Set<Address> candidates = candidates();
            problems.keySet().retainAll(candidates);
            candidates.forEach(this::probe);
            redial(candidates);
        }
    }

    private boolean isAtConnectionLimit() {
        return problems.values().stream().anyMatch(Overloaded.class::isInstance);
    }

    private boolean leads(Connection connection) {
        Response.View view = views.get(connection);
        return view != null && view.state() == Response.View.LEADER;
    }

    private Set<Address> candidates() {
        Set<Address> all = new LinkedHashSet<>(members);
        all.addAll(client.settings().seeds());
        Connection current = target();
        // A replica that stays without a leader may have missed its group's move to other hosts.
        if (current == null || (!isCurrent(current) && intervalMillis == MAX_PROBE_MILLIS)) {
            all.addAll(client.knownHosts());
        }
        if (current != null) {
            all.add(current.address());
        }
        List.copyOf(all).forEach(name -> all.addAll(client.alternatives(name)));
        return all;
    }

    /**
     * Probes each further connection only once, so that it closes unless it becomes the target. It
     * counts against a limit that all clients behind a balancer may share.
     */
    private void redial(Set<Address> candidates) {
        Set<Address> advertised = client.knownHosts();
        Set<Address> due = new LinkedHashSet<>();
        for (Address address : candidates) {
            Address again =
                    mayBeBalancer(address, advertised)
                            ? client.redial(address.firstDial(), leaderlessMillis)
                            : null;
            if (again != null) {
                due.add(again);
            }
        }
        redialled.retainAll(due);
        for (Address address : due) {
            if (redialled.add(address)) {
                probe(address);
            }
        }
    }

    /** An address is one host's if the hosts advertise it beside others. */
    private boolean mayBeBalancer(Address address, Set<Address> advertised) {
        return (advertised.size() < 2 || !advertised.contains(address.firstDial()))
                && !isRefusal(problems.get(address));
    }

    void probe(Address address) {
        if (probing.add(address)) {
            Connection connection = client.connection(address);
            String token = client.token();
            connection.send(
                    new Request.Describe(group),
                    response -> {
                        probing.remove(address);
                        if (response instanceof Response.View view) {
                            described(connection, view);
                            return;
                        }
                        RaftException cause = ((Response.Failure) response).cause();
                        if (isRefusal(cause) && !token.equals(client.token())) {
                            suspect(); // the host may accept the renewed token
                        } else {
                            unusable(connection, cause);
                        }
                    });
        }
    }

    private void described(Connection connection, Response.View view) {
        if (connection.usesLastKnownIp() && (!history.isKnown() || history.differsFrom(view))) {
            unusable(
                    connection,
                    new NotDone(
                            NotDone.Reason.NO_LEADER,
                            "the host name of "
                                    + connection.address()
                                    + " cannot be resolved, and the host at its last IP address is"
                                    + " not known to have this group's history"));
            return;
        }
        if (view.history() != null && view.history().equals(history.id())) {
            connection.recognized();
        }
        for (Address member : view.members()) {
            if (members.add(member) && view.state() != Response.View.LEADER) {
                probe(member);
            }
        }
        if (view.state() == Response.View.UNUSABLE) {
            unusable(
                    connection,
                    new NotDone(
                            NotDone.Reason.NO_LEADER,
                            "the replica at "
                                    + connection.address()
                                    + " is a witness, has halted or is not a member"));
            return;
        }
        if (!history.differsFrom(view)) {
            history.adopt(view);
        } else if (view.hasLeader() && !isServedByAnother(connection)) {
            views.clear(); // the terms of two histories cannot be compared
            target = null;
            history.adopt(view);
            listener.historyChanged();
        } else {
            unusable(
                    connection,
                    new NotDone(
                            NotDone.Reason.NO_LEADER,
                            "the replica at "
                                    + connection.address()
                                    + " has another history of the group"));
            return;
        }
        problems.remove(connection.address());
        Response.View best = views.get(target());
        views.put(connection, view);
        if (connection.equals(target)) {
            if (leads(connection)) {
                members.retainAll(view.members());
            } else if (best != null
                    && (best.state() != view.state() || best.term() != view.term())) {
                suspect();
            }
        } else if (best == null || view.isBetterThan(best) || replacesSilentTarget(connection)) {
            target = connection;
            pauseMillis = 0;
            listener.targetChanged();
        }
    }

    /** Only a redial qualifies, because it shows that the silence is more than a brief pause. */
    private boolean replacesSilentTarget(Connection connection) {
        return connection.address().dial() != 0
                && target != null
                && target.isSilent()
                && isCurrent(connection);
    }

    /**
     * A host that is left over from another history must not draw the client from a working one.
     */
    private boolean isServedByAnother(Connection connection) {
        Response.View view = views.get(target());
        return view != null
                && view.hasLeader()
                && view.history() != null
                && !connection.equals(target);
    }

    private void unusable(Connection connection, RaftException cause) {
        if (!connection.isClosed()) {
            views.remove(connection); // otherwise its term is needed until it is finished
        }
        problems.put(connection.address(), cause);
        if (connection.equals(target)) {
            target = null;
            suspect();
        }
        if (target() == null
                && candidates().stream().allMatch(each -> isRefusal(problems.get(each)))) {
            listener.refused(cause);
        }
    }

    private static boolean isRefusal(@Nullable RaftException cause) {
        return cause instanceof NotDone notDone && notDone.reason() == NotDone.Reason.REFUSED;
    }
}
