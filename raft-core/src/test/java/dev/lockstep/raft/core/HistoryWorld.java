package dev.lockstep.raft.core;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.core.event.Effect;
import dev.lockstep.raft.core.event.Event;
import dev.lockstep.raft.message.Message;
import dev.lockstep.raft.model.Entry;
import dev.lockstep.raft.model.EntryKind;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.model.Role;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * Simulates hosts that all list each other and start from given disks, which may belong to
 * different histories. The seed decides the order of messages and syncs, and what a crash keeps.
 */
final class HistoryWorld {
    private static final long TICK_NANOS = 10_000_000;

    private record Flight(ReplicaId from, NodeId to, Message message) {}

    private final SplittableRandom random;
    private final List<NodeId> peers = new ArrayList<>();
    private final TreeMap<NodeId, Host> hosts = new TreeMap<>();
    private final List<Flight> network = new ArrayList<>();
    private boolean partitioned;

    final class Host implements Consumer<Effect> {
        final ReplicaId id;
        final SimDisk disk;

        /** Persists, and the messages that wait for them. */
        private final List<Effect> waiting = new ArrayList<>();

        private final List<Effect> drained = new ArrayList<>();
        private RaftCore core;
        private long nowNanos;
        boolean hasLed;
        boolean isolated;
        boolean receivesNothing;
        Fault warning;

        private Host(ReplicaId id, SimDisk disk) {
            this.id = id;
            this.disk = disk;
        }

        RaftCore core() {
            return core;
        }

        void propose(Payload command) {
            step(Event.Proposing.INSTANCE);
            core.propose(EntryKind.COMMAND, command, false);
        }

        void receive(ReplicaId from, Message message) {
            step(new Event.Received(from, message));
        }

        void resign() {
            step(new Event.Resign());
        }

        private void step(Event event) {
            core.step(nowNanos, 0, event);
        }

        @Override
        public void accept(Effect effect) {
            drained.add(effect);
        }

        void start() {
            nowNanos = 0;
            core =
                    new RaftCore(
                            disk.recovered(id),
                            peers,
                            RaftOptions.defaults(),
                            random.nextLong(),
                            0);
            for (Host other : running()) {
                if (other != this && !partitioned) {
                    other.step(new Event.Connected(id.node()));
                }
            }
        }

        void crash() {
            disk.crash(random);
            waiting.clear();
            core = null;
            network.removeIf(flight -> flight.to().equals(id.node()));
            running().forEach(other -> other.step(new Event.Disconnected(id.node())));
        }

        private void tick() {
            nowNanos += TICK_NANOS;
            step(Event.Wake.INSTANCE);
            core.drainEffects(this);
            for (Effect effect : drained) {
                if (effect instanceof Effect.Persist persist) {
                    disk.append(persist);
                    waiting.add(persist);
                } else if (effect instanceof Effect.Send send && send.afterPersist()) {
                    waiting.add(send);
                } else if (effect instanceof Effect.Send send) {
                    transmit(send);
                } else if (effect instanceof Effect.Warned warned) {
                    warning = warned.fault();
                } else if (effect instanceof Effect.Load load) {
                    List<Entry> entries =
                            disk.durableEntries().stream()
                                    .filter(each -> each.index() >= load.from())
                                    .toList();
                    step(new Event.Loaded(load.from(), entries));
                }
            }
            drained.clear();
            while (!waiting.isEmpty() && random.nextInt(4) > 0) {
                Effect next = waiting.remove(0);
                if (next instanceof Effect.Persist persist) {
                    disk.syncOldest();
                    step(new Event.Persisted(persist.token()));
                } else if (core().fault() == null) {
                    transmit((Effect.Send) next);
                }
            }
            hasLed |= core().role() == Role.LEADER;
        }

        private void transmit(Effect.Send send) {
            Host to = hosts.get(send.to().node());
            if (!partitioned && !isolated && (to == null || !to.isolated)) {
                network.add(new Flight(id, send.to().node(), send.message()));
            }
        }
    }

    HistoryWorld(long seed, int size) {
        random = new SplittableRandom(seed);
        for (int i = 1; i <= size; i++) {
            peers.add(NodeId.of("n" + i));
        }
    }

    /** Starts a host, in place of any other on its node. */
    Host start(ReplicaId id, SimDisk disk) {
        Host host = new Host(id, disk);
        Host former = hosts.put(id.node(), host);
        if (former != null && former.core != null) {
            former.crash();
        }
        host.start();
        return host;
    }

    List<Host> running() {
        return hosts.values().stream().filter(host -> host.core != null).toList();
    }

    List<Host> leaders() {
        return running().stream().filter(host -> host.core().role() == Role.LEADER).toList();
    }

    void disconnectAll() {
        partitioned = true;
    }

    void connectAll() {
        partitioned = false;
        for (Host host : running()) {
            for (Host other : running()) {
                if (other != host) {
                    host.step(new Event.Connected(other.id.node()));
                }
            }
        }
    }

    /** Loses all messages for the given number of ticks, without a connection event. */
    void runWithoutDelivery(int ticks) {
        partitioned = true;
        run(ticks);
        partitioned = false;
    }

    /** Crashes and restarts random hosts while the given number of ticks pass. */
    void runWithCrashes(int ticks) {
        for (int i = 0; i < ticks; i++) {
            run(1);
            if (random.nextInt(6) == 0) {
                Host victim = running().get(random.nextInt(running().size()));
                victim.crash();
                victim.start();
            }
        }
    }

    void settle() {
        run(800);
    }

    void run(int ticks) {
        for (int i = 0; i < ticks; i++) {
            running().forEach(Host::tick);
            while (!network.isEmpty() && random.nextInt(20) > 0) {
                Flight flight = network.remove(random.nextInt(Math.min(3, network.size())));
                Host to = hosts.get(flight.to());
                if (to != null && to.core != null && !to.receivesNothing) {
                    to.step(new Event.Received(flight.from(), flight.message()));
                }
            }
            checkNoneFollowsAnotherHistory();
        }
    }

    private void checkNoneFollowsAnotherHistory() {
        for (Host host : running()) {
            ReplicaId leader = host.core().leader();
            Host leading = leader == null ? null : hosts.get(leader.node());
            if (leading != null && leading.id.equals(leader)) {
                assertThat(leading.disk.founding().uuid())
                        .as("%s follows %s", host.id, leader)
                        .isEqualTo(host.core().foundingState().founding().uuid());
            }
        }
    }
}
