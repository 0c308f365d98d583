package dev.lockstep.raft.coordination.simulation;

import static dev.lockstep.raft.coordination.ConnectionState.CONNECTED;
import static dev.lockstep.raft.coordination.ConnectionState.SUSPENDED;
import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.coordination.ConnectionState;
import dev.lockstep.raft.coordination.Coordination;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.RaftException;
import dev.lockstep.raft.node.GroupClient;
import dev.lockstep.raft.spi.EventLoop;
import dev.lockstep.raft.testkit.engine.SimulatedProcess;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Checks that an observer which is told CONNECTED has seen all but the most recent writes. */
class ConnectionStateSimulationTest {
    private static final Duration STALE_AFTER = Duration.ofSeconds(2);

    /** Covers clock drift and scheduling. */
    private static final Duration MARGIN = Duration.ofMillis(300);

    /** The revisions of the acknowledged writes, by the time of their acknowledgement. */
    private final NavigableMap<Long, Long> written = new TreeMap<>(Map.of(Long.MIN_VALUE, 0L));

    static LongStream seeds() {
        return CoordinationSimulation.seeds();
    }

    private static Coordination connect(SimulatedProcess process, GroupClient group) {
        return Coordination.builder()
                .staleAfter(STALE_AFTER)
                .clock(process.clock())
                .workers(process)
                .connect(group);
    }

    private final class Observer {
        final List<ConnectionState> states = new ArrayList<>();
        private final CoordinationSimulation simulation;
        private final SimulatedProcess process;
        private final EventLoop loop;
        private final long boundNanos;
        private long seen;
        private boolean staleAtLastCheck;

        Observer(CoordinationSimulation simulation, SimulatedProcess process, GroupClient group) {
            this.simulation = simulation;
            this.process = process;
            loop = process.loop("checker");
            boundNanos = STALE_AFTER.plus(MARGIN).toNanos();
            Coordination coordination = connect(process, group);
            coordination.map("m").observe("", listing -> seen = listing.revision());
            coordination.addConnectionListener(states::add);
            loop.execute(this::check);
        }

        boolean is(ConnectionState state) {
            return !states.isEmpty() && states.get(states.size() - 1) == state;
        }

        /** After a pause, the first check may run before the notification. */
        private void check() {
            long due = written.floorEntry(simulation.now() - boundNanos).getValue();
            boolean stale = is(CONNECTED) && seen < due;
            if (stale && staleAtLastCheck) {
                simulation.time.fail(
                        new AssertionError(
                                process.name() + " is connected at " + seen + ", before " + due));
            }
            staleAtLastCheck = stale;
            loop.at(process.clock().nanoTime() + 100_000_000, this::check);
        }
    }

    private void startWriter(CoordinationSimulation simulation) {
        SimulatedClient writer = simulation.client();
        writer.spawn(
                () -> {
                    while (simulation.running()) {
                        try {
                            long revision = writer.coordination().map("m").put("k", "v");
                            written.put(simulation.now(), revision);
                        } catch (RaftException outage) {
                            // The write is not due at any observer.
                        }
                        writer.sleep(Duration.ofMillis(150));
                    }
                });
    }

    @ParameterizedTest
    @Tag("slow")
    @MethodSource("seeds")
    void connectedObserverIsCurrentUnderFaults(long seed) {
        try (var simulation = new CoordinationSimulation(seed)) {
            startWriter(simulation);
            SimulatedClient client = simulation.client();
            Observer remote = new Observer(simulation, client.process, movingPolls(client.link));
            Map<SimulatedProcess, Observer> members = new HashMap<>();
            observeOnEveryMember(simulation, members);
            simulation.run(Duration.ofSeconds(60));
            simulation.pass(STALE_AFTER);
            assertThat(written).hasSizeGreaterThan(30);
            assertThat(remote.is(CONNECTED)).isTrue();
            assertThat(simulation.nodes).allMatch(node -> members.get(node.process).is(CONNECTED));
        }
    }

    /** Like the real client, does not leave a poll on a connection that it no longer uses. */
    @SuppressWarnings("UndefinedEquals") // the keys are compared by identity
    private static GroupClient movingPolls(ClientLink link) {
        GroupClient group = link.group();
        Map<CompletableFuture<?>, Object> polls = new LinkedHashMap<>();
        return proxy(
                (proxy, method, args) -> {
                    polls.keySet().removeIf(CompletableFuture::isDone);
                    for (var poll : List.copyOf(polls.entrySet())) {
                        if (!poll.getValue().equals(link.connection())) {
                            poll.getKey()
                                    .completeExceptionally(
                                            new NotDone(NotDone.Reason.NO_LEADER, "moved"));
                        }
                    }
                    Object result = method.invoke(group, args);
                    if (method.getName().equals("nextEvents")) {
                        polls.put((CompletableFuture<?>) result, link.connection());
                    }
                    return result;
                });
    }

    private void observeOnEveryMember(
            CoordinationSimulation simulation, Map<SimulatedProcess, Observer> members) {
        for (SimulatedNode node : simulation.nodes) {
            members.computeIfAbsent(
                    node.process, process -> new Observer(simulation, process, node.group));
        }
        simulation.time.after(
                500_000_000, "restarts", () -> observeOnEveryMember(simulation, members));
    }

    @Test
    @Tag("slow")
    void isolatedLeaderIsSuspendedUntilItHasCaughtUp() {
        try (var simulation = new CoordinationSimulation(1)) {
            startWriter(simulation);
            SimulatedNode leader =
                    simulation.nodes.stream().filter(SimulatedNode::isLeader).findAny().get();
            Observer observer = new Observer(simulation, leader.process, leader.group);
            simulation.pass(STALE_AFTER.multipliedBy(5));
            assertThat(observer.states).containsExactly(CONNECTED);
            SimulatedFault.ISOLATE_LEADER.inject(simulation);
            simulation.pass(STALE_AFTER.plus(MARGIN));
            assertThat(observer.states).containsExactly(CONNECTED, SUSPENDED);
            simulation.pass(Duration.ofSeconds(30));
            simulation.heal();
            simulation.pass(STALE_AFTER.multipliedBy(2));
            assertThat(observer.states).containsExactly(CONNECTED, SUSPENDED, CONNECTED);
        }
    }

    @Test
    void observerWhosePollsFailIsSuspendedThoughReadsSucceed() {
        try (var simulation = new CoordinationSimulation(1)) {
            startWriter(simulation);
            SimulatedNode node = simulation.nodes.get(0);
            AtomicBoolean failing = new AtomicBoolean();
            GroupClient group =
                    proxy(
                            (proxy, method, args) ->
                                    failing.get() && method.getName().equals("nextEvents")
                                            ? CompletableFuture.failedFuture(
                                                    new NotDone(
                                                            NotDone.Reason.NO_LEADER, "no events"))
                                            : method.invoke(node.group, args));
            Observer observer = new Observer(simulation, node.process, group);
            simulation.pass(STALE_AFTER);
            failing.set(true);
            simulation.pass(STALE_AFTER.multipliedBy(3));
            failing.set(false);
            simulation.pass(STALE_AFTER);
            assertThat(observer.states).containsExactly(CONNECTED, SUSPENDED, CONNECTED);
        }
    }

    @Test
    void clientProbesOnlyWhileItHasAListener() {
        try (var simulation = new CoordinationSimulation(1)) {
            SimulatedNode node = simulation.nodes.get(0);
            AtomicInteger calls = new AtomicInteger();
            Coordination coordination =
                    connect(
                            node.process,
                            proxy(
                                    (proxy, method, args) -> {
                                        calls.incrementAndGet();
                                        return method.invoke(node.group, args);
                                    }));
            calls.set(0);
            simulation.pass(STALE_AFTER.multipliedBy(5));
            assertThat(calls).hasValue(0);
            List<ConnectionState> states = new ArrayList<>();
            Consumer<ConnectionState> listener = states::add;
            for (int round = 1; round <= 2; round++) {
                coordination.addConnectionListener(listener);
                simulation.pass(STALE_AFTER);
                coordination.removeConnectionListener(listener);
                simulation.pass(MARGIN);
                assertThat(calls.getAndSet(0)).isPositive();
                simulation.pass(STALE_AFTER.multipliedBy(5));
                assertThat(calls).hasValue(0);
                assertThat(states).hasSize(round).containsOnly(CONNECTED);
            }
        }
    }

    private static GroupClient proxy(InvocationHandler handler) {
        return (GroupClient)
                Proxy.newProxyInstance(
                        GroupClient.class.getClassLoader(),
                        new Class<?>[] {GroupClient.class},
                        handler);
    }
}
