package dev.lockstep.raft.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.MembershipChange;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.model.SessionCommand;
import dev.lockstep.raft.model.SessionId;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.spi.ReadLevel;
import dev.lockstep.raft.storage.FileStorage;
import dev.lockstep.raft.testkit.application.RegisterMachine;
import dev.lockstep.raft.testkit.engine.MachineClock;
import dev.lockstep.raft.testkit.engine.SimulatedProcess;
import dev.lockstep.raft.testkit.engine.VirtualTime;
import dev.lockstep.raft.testkit.engine.disk.SimulatedDisk;
import dev.lockstep.raft.testkit.engine.net.MessageCodec;
import dev.lockstep.raft.testkit.engine.net.SimulatedNetwork;
import dev.lockstep.raft.testkit.sim.SchedulingDelays;
import java.io.IOException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Every call ends within the proposal timeout even without peers. Uses virtual time, so that
 * machine load cannot delay it.
 */
class DeadlineTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(2);
    private static final Duration HAND_OFFS = Duration.ofMillis(20);

    private final VirtualTime time = new VirtualTime(1);
    private final SimulatedDisk disk = new SimulatedDisk(time, "n1");
    private final MachineClock clock = MachineClock.exact(time);
    private final Map<String, CompletableFuture<?>> asked = new LinkedHashMap<>();
    private RaftHost host;

    @BeforeEach
    void start() throws IOException {
        SimulatedProcess process =
                new SimulatedProcess(time, clock, SchedulingDelays.CALM, "n1", 1);
        host =
                RaftHost.builder()
                        .cluster("test")
                        .node("n1")
                        .peers("n1=h:1", "n2=h:2", "n3=h:3")
                        .storage(FileStorage.on(disk.mount(), time.random().fork("storage")))
                        .transport(
                                new SimulatedNetwork(time, MessageCodec.BY_REFERENCE)
                                        .transport(NodeId.of("n1"), process, true))
                        .workers(process)
                        .clock(clock)
                        .seed(1)
                        .options(RaftOptions.defaults().with().proposalTimeout(TIMEOUT).build())
                        .start();
    }

    @AfterEach
    void close() throws IOException {
        host.close();
    }

    private void askAll(RaftGroup group) {
        Payload one = Payload.of(1);
        asked.put("propose", group.propose(one));
        asked.put("proposeStamped", group.proposeStamped(one));
        asked.put(
                "proposeOnce",
                group.proposeOnce(new SessionCommand(new SessionId(1, 1), 1, 1, one)));
        asked.put("openSession", group.openSession());
        asked.put("read", group.read(one, ReadLevel.LINEARIZABLE));
        asked.put("readStamped", group.readStamped(one, ReadLevel.LINEARIZABLE));
        asked.put("report", group.report());
        asked.put("copies", group.copies(1));
        asked.put("transferLeadership", group.transferLeadership(null));
        asked.put(
                "changeMembers",
                group.changeMembers(MembershipChange.builder().remove("n3").build()));
    }

    private void checkAllHaveEnded(long askedNanos) {
        time.runFor(askedNanos + TIMEOUT.plus(HAND_OFFS).toNanos() - time.now());
        asked.forEach((method, future) -> assertThat(future).as(method).isDone());
    }

    @Test
    void callsEndOnTimeWithoutALeader() {
        RaftGroup group = host.open("sum", new RegisterMachine());
        time.runFor(TIMEOUT.toNanos());
        askAll(group);
        checkAllHaveEnded(time.now());
    }

    @Test
    void callsEndOnTimeWhenGroupOpensLate() {
        disk.faults().hang(TIMEOUT.toNanos() * 3 / 4);
        RaftGroup unusedSlow = host.open("slow", new RegisterMachine());
        time.runFor(HAND_OFFS.toNanos());
        long startNanos = time.now();
        askAll(host.open("sum", new RegisterMachine()));
        boolean isOpen = time.runUntil(asked.get("report")::isDone, TIMEOUT.toNanos());
        assertThat(isOpen).isTrue();
        assertThat(time.now() - startNanos).isGreaterThan(TIMEOUT.toNanos() / 2);
        assertThat(asked.get("changeMembers")).isNotDone();
        checkAllHaveEnded(startNanos);
    }
}
