package dev.lockstep.raft.node;

import static dev.lockstep.raft.node.ThreeHosts.get;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.DurableStateMachine;
import dev.lockstep.raft.spi.Note;
import dev.lockstep.raft.spi.RaftListener;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Every kind of halt reaches {@code roleChanged} once, just before {@code halted}. */
class HaltedRoleTest {
    private record Event(String node, String group, String text) {}

    private final List<Event> events = new CopyOnWriteArrayList<>();
    private final ThreeHosts cluster =
            new ThreeHosts(RaftOptions.defaults().with().compareStateEvery(1).build())
                    .listenedToBy(this::recorder);
    private volatile String victim = "";

    @AfterEach
    void stop() throws IOException {
        cluster.close();
    }

    private RaftListener recorder(String node) {
        return new RaftListener() {
            @Override
            public void roleChanged(GroupId group, Role role, long term, @Nullable NodeId leader) {
                events.add(new Event(node, group.name(), role + " " + term + " " + leader));
            }

            @Override
            public void halted(GroupId group, Fault fault) {
                events.add(new Event(node, group.name(), fault.code().name()));
            }
        };
    }

    private List<String> eventsOf(String node, RaftGroup group) {
        return events.stream()
                .filter(each -> each.node().equals(node) && each.group().equals(group.id().name()))
                .map(Event::text)
                .toList();
    }

    private void assertHaltIsReported(String node, RaftGroup group, Fault.Code code) {
        await().pollDelay(Duration.ZERO)
                .atMost(Duration.ofSeconds(30))
                .until(() -> eventsOf(node, group).contains(code.name()));
        String halted = "HALTED " + group.status().term() + " null";
        assertThat(eventsOf(node, group)).endsWith(halted, code.name()).containsOnlyOnce(halted);
    }

    private SumMachine failingOn(String node) {
        return new SumMachine() {
            @Override
            public Payload apply(Command command) {
                if (node.equals(victim)) {
                    throw new IllegalStateException("the database is gone");
                }
                return super.apply(command);
            }
        };
    }

    private static void write(RaftGroup group) throws Exception {
        get(group.propose(Payload.of(1)).handle((result, failure) -> true));
    }

    @Test
    void leaderReportsEachHaltToTheHostsAndTheGroupsListeners() throws Exception {
        RaftHost host = cluster.startAlone("n1");
        for (int i = 0; i < 2; i++) {
            events.clear();
            Hang listening = new Hang();
            RaftGroup group =
                    host.open(
                            "sum",
                            new SumMachine() {
                                @Override
                                public Payload apply(Command command) {
                                    listening.here();
                                    throw new IllegalStateException("the database is gone");
                                }
                            });
            group.addListener(recorder("added"));
            get(group.report());
            listening.end();
            write(group);
            assertHaltIsReported("n1", group, Fault.Code.STATE_MACHINE_FAILED);
            assertHaltIsReported("added", group, Fault.Code.STATE_MACHINE_FAILED);
            group.close();
            get(group.stopped());
        }
    }

    @Test
    @Tag("slow")
    void followerReportsItsHalt() throws Exception {
        for (String node : ThreeHosts.NODES) {
            cluster.start(node, failingOn(node));
        }
        victim = cluster.follower();
        write(cluster.on(victim));
        assertHaltIsReported(victim, cluster.on(victim), Fault.Code.STATE_MACHINE_FAILED);
    }

    @Test
    void storageFailureIsReportedForEveryGroup() throws Exception {
        RaftHost host = cluster.startAlone("n1");
        RaftGroup busy = host.open("busy", new SumMachine());
        RaftGroup idle = host.open("idle", new SumMachine());
        get(busy.awaitReady());
        get(idle.awaitReady());
        cluster.disk("n1").failNextSync = new IOException("the disk is gone");
        write(busy);
        assertHaltIsReported("n1", busy, Fault.Code.STORAGE_FAILED);
        assertHaltIsReported("n1", idle, Fault.Code.STORAGE_FAILED);
    }

    @Test
    void replicaThatFailsToOpenReportsItsHalt() throws Exception {
        class Locked extends SumMachine implements DurableStateMachine {
            @Override
            public List<Note> open() throws IOException {
                throw new IOException("another process holds the lock");
            }

            @Override
            public boolean hasExistingData() {
                return false;
            }

            @Override
            public void commit(List<Note> notes) {}

            @Override
            public void sync() {}

            @Override
            public void clear() {}
        }
        RaftGroup group = cluster.startAlone("n1").open("sum", new Locked());
        assertHaltIsReported("n1", group, Fault.Code.STATE_MACHINE_FAILED);
    }

    @Test
    void jvmErrorIsReportedOnlyForReplicasThatStillRan() throws Exception {
        RaftHost host = cluster.startAlone("n1");
        victim = "n1";
        RaftGroup earlier = host.open("earlier", failingOn("n1"));
        write(earlier);
        assertHaltIsReported("n1", earlier, Fault.Code.STATE_MACHINE_FAILED);
        RaftGroup group =
                host.open(
                        "sum",
                        new SumMachine() {
                            @Override
                            public Payload apply(Command command) {
                                throw new OutOfMemoryError("Java heap space");
                            }
                        });
        write(group);
        assertHaltIsReported("n1", group, Fault.Code.JVM_ERROR);
        await().until(() -> eventsOf("n1", earlier).contains("JVM_ERROR"));
        assertThat(eventsOf("n1", earlier)).endsWith("STATE_MACHINE_FAILED", "JVM_ERROR");
    }

    @Test
    @Tag("slow")
    void leaderStepsDownWhileItsFaultIsRecorded() throws Exception {
        for (String node : ThreeHosts.NODES) {
            cluster.start(
                    node,
                    new SumMachine() {
                        @Override
                        public OptionalLong stateHash() {
                            return OptionalLong.of(node.equals(victim) ? -1 : sum);
                        }
                    });
        }
        for (RaftGroup group : cluster.groups()) {
            get(group.awaitReady());
        }
        victim = cluster.leader();
        RaftGroup group = cluster.on(victim);
        while (group.status().role() != Role.HALTED) {
            write(group);
        }
        assertHaltIsReported(victim, group, Fault.Code.STATE_DIVERGED);
        List<String> seen = eventsOf(victim, group);
        assertThat(seen.get(seen.size() - 3)).doesNotStartWith("LEADER");
    }
}
