package dev.lockstep.raft.testkit.runtime.replica;

import static dev.lockstep.raft.testkit.runtime.SimulatedHosts.NODES;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import dev.lockstep.raft.model.HeldBack;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.Codec;
import dev.lockstep.raft.node.Codecs;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.TypedStateMachine;
import dev.lockstep.raft.runtime.LoggedLines;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.EventSink;
import dev.lockstep.raft.spi.ScheduledCommand;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.testkit.machine.ForwardingMachine;
import dev.lockstep.raft.testkit.runtime.SimulatedHosts;
import java.io.DataInputStream;
import java.io.IOException;
import java.util.List;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Timers whose command {@code validateProposed} refuses, as a version gate or for clients. */
@Isolated
class TimerGateTest {
    private static final Codec<String> TEXT = Codec.of(Payload::of, Payload::asString);

    private final SimulatedHosts hosts = new SimulatedHosts();

    @AutoClose
    private final LoggedLines log = new LoggedLines("dev.lockstep.raft.runtime", Level.WARN);

    private Rule rule;
    private boolean isFlagOn;
    private UnaryOperator<StateMachine> wrapper = machine -> machine;

    enum Rule {
        VERSION_GATE,
        /** Stands for any gate that does not read the version itself. */
        FLAG,
        FOR_CLIENTS,
        HELD_BACK_THEN_FOR_CLIENTS
    }

    /** A cart is purged as soon as it has been touched, if the release has that timer. */
    private final class Carts extends TypedStateMachine<String, String, String> {
        private final boolean hasTimer;
        private RaftGroup group;
        private long touchedIndex;

        Carts(boolean hasTimer) {
            super(new Codecs<>(TEXT, TEXT, TEXT));
            this.hasTimer = hasTimer;
        }

        @Override
        protected void validateProposed(String command) {
            if (command.equals("touch")) {
                return;
            }
            if (rule == Rule.HELD_BACK_THEN_FOR_CLIENTS && group.lowestApplicationVersion() < 1) {
                throw new HeldBack("needs version 1");
            }
            if (rule == Rule.VERSION_GATE ? group.lowestApplicationVersion() < 2 : !isFlagOn) {
                throw new IllegalStateException("no purge");
            }
        }

        @Override
        protected String apply(String command, Command entry, EventSink events) {
            if (!command.equals("touch") && !hasTimer) {
                throw new IllegalArgumentException("unknown command " + command);
            }
            touchedIndex = command.equals("touch") ? entry.position().index() : 0;
            return "";
        }

        @Override
        protected ScheduledCommand<String> nextScheduledCommand() {
            return hasTimer && touchedIndex > 0
                    ? ScheduledCommand.at(1, "purge " + touchedIndex)
                    : null;
        }

        @Override
        protected String read(String query) {
            return touchedIndex == 0 ? "purged" : "kept";
        }

        @Override
        public SnapshotSource snapshot() {
            long copy = touchedIndex;
            return out -> out.writeLong(copy);
        }

        @Override
        public void restore(DataInputStream in) throws IOException {
            touchedIndex = in.readLong();
        }
    }

    private static class Wrapper extends ForwardingMachine {
        private final StateMachine machine;

        Wrapper(StateMachine machine) {
            this.machine = machine;
        }

        @Override
        protected StateMachine delegate() {
            return machine;
        }
    }

    private List<String> logged(String part) {
        return log.messages().stream().filter(line -> line.contains(part)).toList();
    }

    private void deploy(int version, boolean hasTimer, String... nodes) {
        for (String node : nodes) {
            Carts carts = new Carts(hasTimer);
            carts.group =
                    hosts.start(
                            node, wrapper.apply(carts), host -> host.applicationVersion(version));
        }
        hosts.pass(4_000);
    }

    /** Makes a node lead, touches the cart, and returns its state after the time. */
    private String touchUnder(String leader, long millis) {
        hosts.lead(leader);
        hosts.await(hosts.on(leader).propose(Payload.of("touch")));
        hosts.pass(millis);
        assertThat(hosts.halted()).isEmpty();
        return hosts.await(hosts.on(leader).read(Payload.EMPTY)).asString();
    }

    @ParameterizedTest
    @CsvSource({"VERSION_GATE, false", "VERSION_GATE, true", "FLAG, false", "FLAG, true"})
    void gateHoldsANewTimerUntilTheLastMemberIsUpgraded(Rule gate, boolean isWrapped) {
        rule = gate;
        wrapper = isWrapped ? Wrapper::new : wrapper;
        deploy(1, false, "n1", "n2", "n3");
        deploy(2, true, "n1");
        assertThat(touchUnder("n1", 3_000)).isEqualTo("kept");
        assertThat(logged("was refused")).singleElement().asString().contains("[n2, n3]");
        deploy(2, true, "n2");
        assertThat(touchUnder("n2", 3_000)).isEqualTo("kept");
        hosts.kill("n3");
        assertThat(touchUnder("n1", 3_000)).isEqualTo("kept");

        deploy(2, true, "n3");
        isFlagOn = true;
        assertThat(touchUnder("n1", 1_000)).isEqualTo("purged");
    }

    @Test
    void versionGateHoldsANewTimerInADeployThatKeepsTheVersion() {
        rule = Rule.VERSION_GATE;
        deploy(1, false, "n1", "n2", "n3");
        deploy(1, true, "n1", "n2");
        assertThat(touchUnder("n1", 5_000)).isEqualTo("kept");
    }

    @ParameterizedTest
    @EnumSource(names = {"VERSION_GATE", "FOR_CLIENTS", "HELD_BACK_THEN_FOR_CLIENTS"})
    void witnessHoldsNoTimerBack(Rule any) {
        rule = any;
        hosts.start("n3", null, host -> {});
        deploy(1, false, "n1", "n2");
        deploy(2, true, "n1");
        assertThat(touchUnder("n1", 3_000)).isEqualTo("kept");
        deploy(2, true, "n2");
        assertThat(touchUnder("n1", 600)).isEqualTo("purged");
    }

    @Test
    void ruleForClientsStopsNoTimerDuringADeployOrItsRollback() {
        rule = Rule.FOR_CLIENTS;
        deploy(1, true, "n1", "n2", "n3");
        for (int version : List.of(2, 1)) {
            for (String node : NODES) {
                deploy(version, true, node);
                for (String leader : NODES) {
                    assertThat(touchUnder(leader, 600)).isEqualTo("purged");
                }
            }
        }
        assertThat(logged("was refused")).isEmpty();
    }

    @ParameterizedTest
    @EnumSource(names = {"FOR_CLIENTS", "HELD_BACK_THEN_FOR_CLIENTS"})
    void ruleForClientsStopsNoTimerBesideADeadMemberAndWarnsOnce(Rule forClients) {
        rule = forClients;
        deploy(1, true, "n1", "n2", "n3");
        assertThat(touchUnder("n1", 600)).isEqualTo("purged");
        hosts.kill("n3");
        assertThat(touchUnder("n1", 2_000)).isEqualTo("purged");
        assertThat(touchUnder("n1", 600)).isEqualTo("purged");
        assertThat(logged("runs although"))
                .singleElement()
                .asString()
                .contains("no purge", "override validateScheduledPayload to call validateProposal");
    }

    @Test
    void ruleForClientsStopsNoTimerIfTheVersionsAreUnknown() {
        hosts.dropAttributes();
        rule = Rule.FOR_CLIENTS;
        deploy(1, true, "n1", "n2", "n3");
        assertThat(hosts.on("n1").lowestApplicationVersion()).isZero();
        assertThat(touchUnder("n1", 600)).isEqualTo("purged");
    }

    /** The override is also what a wrapper inherits if it does not forward the method. */
    @Test
    void overrideLetsAFlagHoldATimerWithoutAnyDeploy() {
        rule = Rule.FLAG;
        wrapper =
                machine ->
                        new Wrapper(machine) {
                            @Override
                            public void validateScheduledPayload(Payload command) {
                                validateProposal(command);
                            }
                        };
        deploy(1, true, "n1", "n2", "n3");
        assertThat(touchUnder("n1", 3_000)).isEqualTo("kept");
        isFlagOn = true;
        assertThat(touchUnder("n1", 600)).isEqualTo("purged");
        assertThat(logged("runs although")).isEmpty();
    }

    @Test
    void overrideThatAcceptsTheCommandWaitsForNoOlderMember() {
        rule = Rule.FOR_CLIENTS;
        wrapper =
                machine ->
                        new Wrapper(machine) {
                            @Override
                            public void validateScheduledPayload(Payload command) {}
                        };
        deploy(1, true, "n1", "n2", "n3");
        deploy(2, true, "n1", "n2");
        hosts.lead("n1");
        hosts.kill("n3");
        assertThat(touchUnder("n1", 600)).isEqualTo("purged");
        assertThat(logged("runs although")).isEmpty();
    }
}
