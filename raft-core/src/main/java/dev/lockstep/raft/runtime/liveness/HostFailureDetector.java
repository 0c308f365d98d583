package dev.lockstep.raft.runtime.liveness;

import dev.lockstep.raft.message.HostAnswer;
import dev.lockstep.raft.message.HostQuestion;
import dev.lockstep.raft.message.LeaderClaim;
import dev.lockstep.raft.message.Message;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.runtime.logging.Loggers;
import dev.lockstep.raft.runtime.loop.CoreScheduler;
import dev.lockstep.raft.spi.HostIdentity;
import dev.lockstep.raft.spi.RaftListener;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentSkipListMap;
import org.slf4j.Logger;

/**
 * Monitors the hosts that lead this host's quiescent replicas. One probe per host and interval
 * replaces the heartbeats of all their groups. A host is suspected after about three election
 * timeouts of silence, or when it has restarted. Its followers are then woken gradually, so that
 * they do not all campaign at once.
 *
 * <p>A replica on a live host can lose leadership without its followers learning of it. Each probe
 * therefore names a rotating subset of the quiescent groups, and the response lists those that the
 * host no longer leads. Every group is checked within about a hundred probes.
 *
 * <p>No probes or timers run while no replica is quiescent. Confined to the first core loop unless
 * noted.
 *
 * <p>Followers are woken in random order over half an election timeout.
 *
 * <p>{@code ManyGroupsTest} asserts the time to suspect a host.
 */
public final class HostFailureDetector {
    private static final Logger LOG = Loggers.of(HostFailureDetector.class);

    /** The group key of host-level messages. */
    private static final long NO_GROUP = 0;

    private static final int PROBES_PER_TIMEOUT = 4;

    /**
     * Probes of a silent host before it is suspected. Three election timeouts is deliberately long:
     * a crash also breaks connections, and waking thousands of groups adds load to a host that is
     * only busy.
     */
    private static final int MAX_SILENT_PROBES = 3 * PROBES_PER_TIMEOUT;

    /** Unanswered probes before a host is suspected even though it sends other messages. */
    private static final int MAX_MISSED_PROBES = 4 * MAX_SILENT_PROBES;

    /** Unanswered probes before a host whose connection broke is suspected. */
    private static final int MAX_PROBES_AFTER_DISCONNECT = 2;

    /** A probe names this many groups, plus one in {@link #ROUNDS} of the total. */
    private static final int BASE_CLAIMS = 32;

    private static final int ROUNDS = 100;

    private static final int WOKEN = -1;

    /** The number of steps over which the followers of a suspected host are woken. */
    private static final int WAKING_STEPS = 50;

    private final CoreScheduler loop;
    private final Sender sender;
    private final Groups groups;
    private final RaftListener listener;
    private final HostIdentity identity;
    private final ReplicaId self;
    private final SplittableRandom random;
    private volatile long timeoutNanos;
    private final LinkMonitor links;
    private final Map<NodeId, Watched> watched = new ConcurrentSkipListMap<>();

    /** Access to this host's groups on all core loops. */
    public interface Groups {
        /** Returns whether the local replica leads the group in the given term. */
        boolean leads(long group, long term);

        /** Reports that a remote host does not lead the group in the given term. */
        void suspectLeader(long group, long term, NodeId leader);
    }

    /** Sends messages from the first core loop. */
    @FunctionalInterface
    public interface Sender {
        void send(NodeId to, ReplicaId from, long group, Message message);
    }

    /** A replica that relies on the detector. Its methods are called on the first core loop. */
    public interface QuiescentFollower {
        /** Returns the key of the replica's group. */
        long key();

        /** Reports that the leader's host is suspected. */
        void suspects(NodeId leaderHost);
    }

    /** Registers a quiescent follower with its leader's host and term. */
    public static final class Registration {
        private final QuiescentFollower replica;
        private final NodeId leader;
        private final long term;

        /** The index in the host's list of registrations, or {@link #WOKEN} once removed. */
        private int index;

        private Registration(QuiescentFollower replica, NodeId leader, long term) {
            this.replica = replica;
            this.leader = leader;
            this.term = term;
        }

        public NodeId leader() {
            return leader;
        }

        public long term() {
            return term;
        }
    }

    /** A monitored host and its quiescent followers. */
    private static final class Watched {
        final NodeId node;
        final List<Registration> registrations = new ArrayList<>();
        boolean probing;

        /** Whether any message arrived since the last probe. Set by any thread. */
        volatile boolean heard;

        /** Probes since the last message of any kind. */
        int silent;

        /** Probes since the last probe response. */
        int missed;

        /** The index of the next registration to name in a probe. */
        int next;

        /** Whether the host has responded since probing last started. */
        boolean hasResponded;

        long boot;
        long bootNonce;

        /** Read by any thread, as is {@link #restarted}. */
        volatile boolean suspected;

        volatile boolean restarted;
        boolean waking;

        Watched(NodeId node) {
            this.node = node;
        }

        boolean isSuspected() {
            return suspected || restarted;
        }
    }

    /**
     * Creates the detector for one host.
     *
     * @param loop the first core loop
     * @param timeoutNanos the election timeout
     */
    public HostFailureDetector(
            CoreScheduler loop,
            Sender sender,
            Groups groups,
            RaftListener listener,
            HostIdentity identity,
            long timeoutNanos,
            long seed) {
        this.loop = loop;
        this.sender = sender;
        this.groups = groups;
        this.listener = listener;
        this.identity = identity;
        this.self = new ReplicaId(identity.node(), identity.incarnation());
        this.timeoutNanos = timeoutNanos;
        this.links = new LinkMonitor(timeoutNanos);
        this.random = new SplittableRandom(seed);
    }

    /** Returns the host's election timeout. Thread-safe. */
    public long electionTimeoutNanos() {
        return timeoutNanos;
    }

    /** Changes the election timeout from the next probe on. Thread-safe. */
    public void electionTimeout(long nanos) {
        timeoutNanos = nanos;
        links.electionTimeout(nanos);
    }

    public LinkMonitor links() {
        return links;
    }

    public HostIdentity identity() {
        return identity;
    }

    // ---- registration, called on any core loop ----

    /**
     * Registers a follower that has become quiescent.
     *
     * @return the registration to pass to {@link #unregister} when the replica wakes or closes
     */
    public Registration register(QuiescentFollower replica, NodeId leader, long term) {
        Registration registration = new Registration(replica, leader, term);
        run(() -> begin(registration));
        return registration;
    }

    public void unregister(Registration registration) {
        run(() -> end(registration));
    }

    public boolean isSuspected(NodeId leader) {
        Watched peer = watched.get(leader);
        return peer != null && peer.isSuspected();
    }

    private void run(Runnable task) {
        if (loop.inLoop()) {
            task.run();
        } else {
            loop.post(task);
        }
    }

    private void begin(Registration registration) {
        Watched peer = watched.computeIfAbsent(registration.leader, Watched::new);
        registration.index = peer.registrations.size();
        peer.registrations.add(registration);
        if (!peer.probing) {
            peer.probing = true;
            peer.silent = 0;
            peer.missed = 0;
            peer.hasResponded = false; // it may have restarted since the last probe
            scheduleProbe(peer);
        }
    }

    private void end(Registration registration) {
        Watched peer = watched.get(registration.leader);
        if (peer != null && registration.index != WOKEN) {
            remove(registration, peer);
        }
    }

    private static void remove(Registration registration, Watched peer) {
        Registration last = peer.registrations.remove(peer.registrations.size() - 1);
        if (last != registration) {
            peer.registrations.set(registration.index, last);
            last.index = registration.index;
        }
        registration.index = WOKEN;
    }

    // ---- probing ----

    private void scheduleProbe(Watched peer) {
        long interval = timeoutNanos / PROBES_PER_TIMEOUT;
        long wait = interval * 3 / 4 + random.nextLong(interval / 2 + 1);
        loop.after(wait, () -> probe(peer));
    }

    private void probe(Watched peer) {
        if (peer.registrations.isEmpty()) {
            peer.probing = false;
            peer.suspected = false;
            peer.restarted = false;
            return;
        }
        scheduleProbe(peer);
        if (links.delaysResponses(peer.node)) {
            peer.silent = 0;
            peer.missed = 0;
        }
        if (peer.heard) {
            peer.heard = false;
            peer.silent = 0;
        }
        if (peer.silent >= MAX_SILENT_PROBES || peer.missed >= MAX_MISSED_PROBES) {
            suspect(peer);
        }
        peer.silent++;
        peer.missed++;
        sender.send(peer.node, self, NO_GROUP, new HostQuestion(claims(peer)));
    }

    private void suspect(Watched peer) {
        if (!peer.suspected) {
            LOG.info(
                    "Host {} is not responding; waking {} quiescent replicas that follow it",
                    peer.node,
                    peer.registrations.size());
            peer.suspected = true;
            listener.hostSuspected(peer.node, peer.registrations.size());
        }
        wakeAll(peer); // includes replicas that a delayed message has quiesced since
    }

    /** Returns this host's node ID. */
    public NodeId node() {
        return self.node();
    }

    /** Records a message from a host as a sign that it is alive. Thread-safe. */
    public void heard(NodeId node) {
        if (!watched.isEmpty()) {
            Watched peer = watched.get(node);
            if (peer != null) {
                peer.heard = true;
            }
        }
    }

    private List<LeaderClaim> claims(Watched peer) {
        int count =
                Math.min(
                        peer.registrations.size(),
                        BASE_CLAIMS + peer.registrations.size() / ROUNDS);
        List<LeaderClaim> claims = new ArrayList<>(count);
        for (int i = 0; i < count; i++) {
            peer.next = peer.next < peer.registrations.size() ? peer.next : 0;
            Registration registration = peer.registrations.get(peer.next++);
            claims.add(new LeaderClaim(registration.replica.key(), registration.term));
        }
        return claims;
    }

    /** Shortens the timeout for a host whose connection broke. */
    public void disconnected(NodeId node) {
        Watched peer = watched.get(node);
        if (peer != null) {
            peer.heard = false;
            peer.silent = Math.max(peer.silent, MAX_SILENT_PROBES - MAX_PROBES_AFTER_DISCONNECT);
        }
    }

    // ---- receiving ----

    /**
     * Handles a host-level message.
     *
     * @return false if the message is for a replica
     */
    public boolean received(NodeId from, Message message) {
        if (message instanceof HostQuestion question) {
            onProbe(from, question);
        } else if (message instanceof HostAnswer response) {
            onProbeResponse(from, response);
        } else {
            return false;
        }
        return true;
    }

    private void onProbe(NodeId from, HostQuestion question) {
        List<LeaderClaim> wrong = new ArrayList<>(0);
        for (LeaderClaim claim : question.claims()) {
            if (!groups.leads(claim.group(), claim.term())) {
                wrong.add(claim);
            }
        }
        sender.send(
                from, self, NO_GROUP, new HostAnswer(identity.boot(), identity.bootNonce(), wrong));
    }

    private void onProbeResponse(NodeId from, HostAnswer response) {
        Watched peer = watched.get(from);
        if (peer == null) {
            return;
        }
        peer.silent = 0;
        peer.missed = 0;
        peer.suspected = false;
        boolean another = response.boot() != peer.boot || response.bootNonce() != peer.bootNonce;
        if (another && (peer.hasResponded || !response.wrong().isEmpty())) {
            peer.restarted = true;
            wakeAll(peer);
        }
        peer.hasResponded = true;
        peer.boot = response.boot();
        peer.bootNonce = response.bootNonce();
        for (LeaderClaim claim : response.wrong()) {
            groups.suspectLeader(claim.group(), claim.term(), from);
        }
    }

    // ---- waking ----

    private void wakeAll(Watched peer) {
        if (!peer.waking) {
            peer.waking = true;
            wakeSome(peer, peer.registrations.size() / WAKING_STEPS + 1);
        }
    }

    /** Picks at random, so that two hosts rarely wake replicas of one group at the same time. */
    private void wakeSome(Watched peer, int count) {
        for (int i = 0; i < count && peer.isSuspected() && !peer.registrations.isEmpty(); i++) {
            Registration picked = peer.registrations.get(random.nextInt(peer.registrations.size()));
            remove(picked, peer);
            picked.replica.suspects(peer.node);
        }
        peer.restarted = peer.restarted && !peer.registrations.isEmpty();
        peer.waking = peer.isSuspected() && !peer.registrations.isEmpty();
        if (peer.waking) {
            long step = timeoutNanos / (2 * WAKING_STEPS);
            loop.after(step, () -> wakeSome(peer, count));
        }
    }
}
