package dev.lockstep.raft.core;

import dev.lockstep.raft.core.event.Effect;
import dev.lockstep.raft.core.event.Event;
import dev.lockstep.raft.message.Message;
import dev.lockstep.raft.message.ReachProbe;
import dev.lockstep.raft.model.Entry;
import dev.lockstep.raft.model.Founding;
import dev.lockstep.raft.model.HardState;
import dev.lockstep.raft.model.Membership;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.model.Role;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.UUID;
import java.util.function.Consumer;

/**
 * Cores in virtual time whose messages take a millisecond and follow the edges of a directed graph.
 * Disks and state machines respond at once.
 */
final class GraphWorld {
    static final RaftOptions OPTIONS = RaftOptions.defaults();
    static final long ELECTION_NANOS = OPTIONS.electionTimeout().toNanos();
    private static final long LATENCY_NANOS = 1_000_000;

    final int size;
    private final String kinds;
    private final List<Server> servers = new ArrayList<>();
    private final PriorityQueue<Flight> network =
            new PriorityQueue<>(
                    Comparator.comparingLong(Flight::arrival).thenComparingLong(Flight::number));
    private long graph = -1;
    private Loss loss = (from, to, message) -> false;
    private long now;
    private long flights;

    private record Flight(long arrival, long number, int from, int to, Message message) {}

    /**
     * @param fresh a bit set of the servers whose logs hold one more entry
     */
    GraphWorld(int size, int fresh, long seed) {
        this("v".repeat(size), fresh, seed);
    }

    /**
     * @param kinds a letter per server: voter, learner, witness, or an old voter that drops probes
     */
    GraphWorld(String kinds, int fresh, long seed) {
        this.kinds = kinds;
        this.size = kinds.length();
        List<ReplicaId> voters = new ArrayList<>();
        List<ReplicaId> learners = new ArrayList<>();
        List<ReplicaId> ids = new ArrayList<>();
        for (int i = 0; i < size; i++) {
            long high = kinds.charAt(i) == 'w' ? ReplicaId.WITNESS_VERSION << 12 : 3;
            ids.add(new ReplicaId(NodeId.of("n" + (i + 1)), new UUID(high, i + 1)));
            (kinds.charAt(i) == 'l' ? learners : voters).add(ids.get(i));
        }
        Founding founding =
                new Founding(new UUID(1, 1), new Membership(voters, List.of(), learners), true);
        for (int i = 0; i < size; i++) {
            List<Entry> log =
                    CoreProbe.log((fresh >> i & 1) == 1 ? new long[] {1, 1} : new long[] {1});
            if (ids.get(i).isWitness()) {
                log = log.stream().map(Entry::forWitness).toList();
            }
            SimDisk disk = new SimDisk(founding, new HardState(1, null), log);
            servers.add(new Server(i, ids.get(i), disk, ids, seed * 31 + i));
        }
        servers.forEach(Server::drain);
    }

    /** Bit {@code from * size + to} says whether messages pass that way. */
    void setGraph(long edges) {
        graph = edges;
    }

    /** Chooses messages to lose on links that work otherwise. */
    interface Loss {
        boolean drops(int from, int to, Message message);
    }

    void setLoss(Loss next) {
        loss = next;
    }

    static boolean passes(long graph, int size, int from, int to) {
        return (graph >> (from * size + to) & 1) == 1;
    }

    RaftCore core(int server) {
        return servers.get(server).core;
    }

    void step(int server, Event event) {
        servers.get(server).step(event);
    }

    long now() {
        return now;
    }

    /**
     * Returns the leader that reaches a majority in both directions and has committed an entry of
     * its term, or -1.
     */
    int workingLeader() {
        for (Server server : servers) {
            RaftCore core = server.core;
            if (core.role() == Role.LEADER
                    && core.termAt(core.commitIndex()) == core.term()
                    && reachesMajority(graph, size, server.number)) {
                return server.number;
            }
        }
        return -1;
    }

    static boolean reachesMajority(long graph, int size, int server) {
        int both = 1;
        for (int other = 0; other < size; other++) {
            if (other != server
                    && passes(graph, size, server, other)
                    && passes(graph, size, other, server)) {
                both++;
            }
        }
        return both > size / 2;
    }

    long highestTerm() {
        return servers.stream().mapToLong(server -> server.core.term()).max().orElseThrow();
    }

    /** Runs until a leader can commit or the time is up. */
    boolean runUntilLed(long untilNanos) {
        while (workingLeader() < 0 && now < untilNanos) {
            step(untilNanos);
        }
        return workingLeader() >= 0;
    }

    void run(long untilNanos) {
        while (now < untilNanos) {
            step(untilNanos);
        }
    }

    private void step(long untilNanos) {
        long next = network.isEmpty() ? Long.MAX_VALUE : network.peek().arrival();
        for (Server server : servers) {
            next = Math.min(next, server.core.deadlineNanos());
        }
        now = Math.max(now, Math.min(next, untilNanos));
        while (!network.isEmpty() && network.peek().arrival() <= now) {
            Flight flight = network.remove();
            Server to = servers.get(flight.to());
            to.step(new Event.Received(servers.get(flight.from()).id, flight.message()));
        }
        for (Server server : servers) {
            if (server.core.deadlineNanos() <= now) {
                server.step(Event.Wake.INSTANCE);
            }
        }
    }

    private final class Server implements Consumer<Effect> {
        private final int number;
        private final ReplicaId id;
        private final List<ReplicaId> ids;
        private final SimDisk disk;
        private final RaftCore core;
        private final List<Event> answers = new ArrayList<>();

        Server(int number, ReplicaId id, SimDisk disk, List<ReplicaId> ids, long seed) {
            this.number = number;
            this.id = id;
            this.ids = ids;
            this.disk = disk;
            List<NodeId> nodes = ids.stream().map(ReplicaId::node).toList();
            core = new RaftCore(disk.recovered(id), nodes, OPTIONS, seed, 0);
        }

        void step(Event event) {
            core.step(now, now / 1_000_000, event);
            drain();
        }

        void drain() {
            core.drainEffects(this);
            while (!answers.isEmpty()) {
                core.step(now, now / 1_000_000, answers.remove(0));
                core.drainEffects(this);
            }
        }

        @Override
        public void accept(Effect effect) {
            switch (effect) {
                case Effect.Persist persist -> persist(persist);
                case Effect.Send send -> send(send);
                case Effect.Apply apply -> apply(apply);
                case Effect.Load load ->
                        answers.add(
                                new Event.Loaded(
                                        load.from(), disk.read(load.from(), load.maxBytes())));
                case Effect.Halt halt -> throw new AssertionError(id + " halted: " + halt.fault());
                default -> {}
            }
        }

        private void persist(Effect.Persist effect) {
            disk.append(effect);
            disk.syncOldest();
            answers.add(new Event.Persisted(effect.token()));
        }

        private void send(Effect.Send effect) {
            int to = ids.stream().map(ReplicaId::node).toList().indexOf(effect.to().node());
            boolean unknown = kinds.charAt(to) == 'o' && effect.message() instanceof ReachProbe;
            if (passes(graph, size, number, to)
                    && !unknown
                    && !loss.drops(number, to, effect.message())) {
                network.add(
                        new Flight(now + LATENCY_NANOS, flights++, number, to, effect.message()));
            }
        }

        private void apply(Effect.Apply effect) {
            List<Entry> entries = effect.entries();
            answers.add(new Event.Applied(entries.get(entries.size() - 1).index()));
        }
    }
}
