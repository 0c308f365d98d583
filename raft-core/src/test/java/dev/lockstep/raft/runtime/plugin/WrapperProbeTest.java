package dev.lockstep.raft.runtime.plugin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.Codec;
import dev.lockstep.raft.node.Codecs;
import dev.lockstep.raft.node.TypedStateMachine;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.DurableStateMachine;
import dev.lockstep.raft.spi.EventSink;
import dev.lockstep.raft.spi.ForwardingStateMachine;
import dev.lockstep.raft.spi.PublishingStateMachine;
import dev.lockstep.raft.spi.ScheduledCommand;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.StateMachine;
import java.io.DataInputStream;
import java.lang.reflect.Proxy;
import java.util.OptionalLong;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

class WrapperProbeTest {
    private static final Codec<Payload> BYTES = Codec.of(bytes -> bytes, bytes -> bytes);

    private static final class Typed extends TypedStateMachine<Payload, Payload, Payload> {
        Typed() {
            super(new Codecs<>(BYTES, BYTES, BYTES));
        }

        @Override
        protected Payload apply(Payload command, Command entry, EventSink events) {
            return command;
        }

        @Override
        protected Payload read(Payload query) {
            throw new AssertionError("the probe must not reach the application");
        }

        @Override
        public SnapshotSource snapshot() {
            return out -> {};
        }

        @Override
        public void restore(DataInputStream in) {}
    }

    private static class Plain implements StateMachine {
        int queries;

        @Override
        public Payload apply(Command command) {
            return Payload.EMPTY;
        }

        @Override
        public Payload query(Payload query) {
            queries++;
            return query;
        }

        @Override
        public SnapshotSource snapshot() {
            return out -> {};
        }

        @Override
        public void restore(DataInputStream in) {}
    }

    private static class Given extends Plain {
        private final StateMachine inner;

        Given(StateMachine inner) {
            this.inner = inner;
        }

        @Override
        public Payload query(Payload query) {
            return inner.query(query);
        }
    }

    private static final class Creating extends Plain {
        private final Typed inner = new Typed();

        @Override
        public Payload query(Payload query) {
            return inner.query(query);
        }
    }

    private static final class Publishing extends Plain implements PublishingStateMachine {
        @Override
        public Payload apply(Command command, EventSink events) {
            events.publish("topic", command.payload());
            return Payload.EMPTY;
        }
    }

    private static final class Timed extends Plain {
        @Override
        public ScheduledCommand<Payload> nextScheduledPayload() {
            return ScheduledCommand.at(1, Payload.EMPTY);
        }

        @Override
        public void validateProposal(Payload command) {}

        @Override
        public OptionalLong stateHash() {
            return OptionalLong.of(1);
        }
    }

    @Test
    void wrapperOfAPublishingMachineIsRefused() {
        StateMachine inner = new Publishing();
        StateMachine capturing =
                new Plain() {
                    @Override
                    public Payload apply(Command command) {
                        return inner.apply(command);
                    }
                };
        for (StateMachine wrapper :
                new StateMachine[] {
                    new Given(inner),
                    new Given(inner) {},
                    new Given(new ForwardingStateMachine(inner) {}),
                    capturing
                }) {
            assertThatThrownBy(() -> WrapperProbe.check(wrapper))
                    .hasMessageContaining("without forwarding [apply]");
        }
    }

    @Test
    void wrapperThatDropsTimersOrChecksIsRefused() {
        assertThatThrownBy(() -> WrapperProbe.check(new Given(new Timed())))
                .hasMessageContaining("[nextScheduledPayload, stateHash, validateProposal]");
    }

    @Test
    void wrapperThatHidesAStoreIsRefused() {
        Class<?> type = DurableStateMachine.class;
        Object store =
                Proxy.newProxyInstance(
                        type.getClassLoader(), new Class<?>[] {type}, (_, _, _) -> null);
        assertThatThrownBy(() -> WrapperProbe.check(new Given((StateMachine) store)))
                .hasMessageContainingAll("implement DurableStateMachine", "Supplier");

        Supplier<Object> neighbor = () -> store;
        StateMachine referring =
                new Plain() {
                    @Override
                    public String toString() {
                        return "beside " + neighbor;
                    }
                };
        assertThatCode(() -> WrapperProbe.check(referring)).doesNotThrowAnyException();
    }

    @Test
    void wrapperThatForwardsItsEventsByHandPasses() {
        StateMachine inner = new Publishing();
        StateMachine wrapper =
                new Given(inner) {
                    @Override
                    public Payload apply(Command command, EventSink events) {
                        return inner.apply(command, events);
                    }
                };
        assertThatCode(() -> WrapperProbe.check(wrapper)).doesNotThrowAnyException();
    }

    @Test
    void machineThatOnlyKnowsATypedOnePasses() {
        StateMachine neighbor = new Typed();
        StateMachine machine =
                new Plain() {
                    @Override
                    public String toString() {
                        return "beside " + neighbor;
                    }
                };
        assertThatCode(() -> WrapperProbe.check(machine)).doesNotThrowAnyException();
    }

    @Test
    void wrapperOfATypedMachineIsRefused() {
        StateMachine nested = new ForwardingStateMachine(new Given(new Typed())) {};
        for (StateMachine wrapper :
                new StateMachine[] {new Given(new Typed()), new Creating(), nested}) {
            assertThatThrownBy(() -> WrapperProbe.check(wrapper))
                    .hasMessageContaining("validateProposal")
                    .hasMessageContaining("Extend ForwardingStateMachine");
        }
    }

    @Test
    void wrappersThatDropNothingPass() {
        assertThatCode(() -> WrapperProbe.check(new Given(new Plain()))).doesNotThrowAnyException();
        assertThatCode(() -> WrapperProbe.check(new ForwardingStateMachine(new Typed()) {}))
                .doesNotThrowAnyException();
    }

    @Test
    void otherMachinesGetNoQuery() {
        Plain plain = new Plain();
        WrapperProbe.check(plain);
        assertThat(plain.queries).isZero();
    }
}
