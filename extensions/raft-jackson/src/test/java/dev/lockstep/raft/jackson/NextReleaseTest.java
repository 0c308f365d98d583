package dev.lockstep.raft.jackson;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.Codec;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.EventSink;
import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.testkit.cluster.RaftCluster;
import java.io.IOException;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/** Defaults, retired components and enabling commands. */
class NextReleaseTest {
    enum Channel {
        WEB,
        SHOP
    }

    interface First {
        record Sale(String item, String note, long cents) {}
    }

    interface WithDefault {
        record Sale(String item, String note, long cents, @DefaultsTo("WEB") Channel channel) {}
    }

    interface OtherDefault {
        record Sale(String item, String note, long cents, @DefaultsTo("SHOP") Channel channel) {}
    }

    interface Reduced {
        record Sale(String item) {
            @Retired("note")
            static final String NOTE = "";

            @Retired("cents")
            static final long CENTS = 0;
        }
    }

    private static final Codec<First.Sale> FIRST = JsonCodecs.of(First.Sale.class);

    @Test
    void defaultIsNotStoredAndMayNotChange() {
        Codec<WithDefault.Sale> codec = JsonCodecs.of(WithDefault.Sale.class);
        Payload old = FIRST.encode(new First.Sale("a", "n", 1));

        assertThat(codec.decode(old).channel()).isEqualTo(Channel.WEB);
        assertThat(codec.encode(codec.decode(old))).isEqualTo(old);
        assertThat(codec.encode(new WithDefault.Sale("a", "n", 1, Channel.SHOP)).asString())
                .contains("SHOP");
        String description = ((JsonFormat<?>) codec).formatDescription();
        assertThat(
                        new JsonFormat<>(OtherDefault.Sale.class, Purpose.REQUEST)
                                .formatChangesSince(description))
                .hasSize(1);
    }

    @Test
    void defaultThatCouldHideAZeroOrIsNoValueIsRefused() {
        record Primitive(@DefaultsTo("3") int days) {}
        record Misspelled(@DefaultsTo("web") Channel channel) {}
        record Misplaced(@Retired("note") String note) {}

        assertThatThrownBy(() -> JsonCodecs.of(Primitive.class)).hasMessageContaining("an Integer");
        assertThatThrownBy(() -> JsonCodecs.of(Misspelled.class))
                .hasMessageContaining("is no value of");
        assertThatThrownBy(() -> JsonCodecs.of(Misplaced.class))
                .hasMessageContaining("static final");
    }

    @Test
    void retiredComponentIsReadAndDroppedAndWrittenAsItsConstant() throws IOException {
        Codec<Reduced.Sale> codec = JsonCodecs.of(Reduced.Sale.class);

        assertThat(codec.decode(FIRST.encode(new First.Sale("a", "n", 1))))
                .isEqualTo(new Reduced.Sale("a"));
        assertThat(codec.encode(new Reduced.Sale("a")))
                .isEqualTo(FIRST.encode(new First.Sale("a", "", 0)));
        assertThat(codec.commandSchema().description())
                .isEqualTo(FIRST.commandSchema().description());
        assertThat(OrdinaryTypesTest.restored(new First.Sale("a", "n", 1), new Reduced.Sale("")))
                .isEqualTo(new Reduced.Sale("a"));
    }

    @Test
    void replicasAgreeOnlyIfTheRetiredValuesAreTheConstants() {
        long reduced = StateHolder.of(new Reduced.Sale("a")).hash();

        assertThat(StateHolder.of(new First.Sale("a", "", 0)).hash()).isEqualTo(reduced);
        assertThat(StateHolder.of(new First.Sale("a", "n", 0)).hash()).isNotEqualTo(reduced);
    }

    sealed interface Old {}

    sealed interface New {}

    record Touch() implements Old, New {}

    record Enable() implements New {}

    record Batches(long left) {}

    private static class Machine<C> extends JsonStateMachine<Batches, C, String, Long> {
        Machine(Class<C> commands) {
            super(JsonCodecs.of(commands, String.class, Long.class), Batches.class, new Batches(3));
        }

        @Override
        protected Long apply(C command, Command entry, EventSink events) {
            setState(new Batches(state().left() - (command instanceof Enable ? 1 : 0)));
            return state().left();
        }

        @Override
        protected Long read(String query) {
            return state().left();
        }
    }

    private static StateMachine enabling() {
        return new Machine<>(New.class) {
            @Override
            protected New enablingCommand() {
                return state().left() > 0 ? new Enable() : null;
            }
        };
    }

    private boolean isUpgraded;

    @Test
    void enablingCommandWaitsForTheLastMemberEvenIfItIsDown() {
        try (RaftCluster cluster = RaftCluster.simulated(3, 1)) {
            var group =
                    cluster.<StateMachine>open(
                            "g", () -> isUpgraded ? enabling() : new Machine<>(Old.class));
            group.onLeader().propose(JsonCodecs.of(Old.class).encode(new Touch())).join();
            cluster.pass(Duration.ofSeconds(2));
            isUpgraded = true;
            for (String node : cluster.nodes()) {
                cluster.stop(node);
                cluster.pass(Duration.ofSeconds(30));
                assertThat(group.onLeader().read(Payload.of("\"\"")).join().asString())
                        .isEqualTo("3");
                assertThat(cluster.host(group.leader()).findings().toString())
                        .doesNotContain("enabling", "overdue");
                cluster.start(node);
                group.on(node).awaitReady().join();
            }

            cluster.pass(Duration.ofSeconds(3));

            assertThat(group.onLeader().read(Payload.of("\"\"")).join().asString()).isEqualTo("0");
        }
    }
}
