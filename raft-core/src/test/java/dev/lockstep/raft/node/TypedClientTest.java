package dev.lockstep.raft.node;

import static dev.lockstep.raft.node.ThreeHosts.get;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.OutcomeUnknown;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.spi.ReadLevel;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** An application's own types instead of bytes. */
@Timeout(60)
class TypedClientTest {
    private record Add(long amount) {
        static final Codec<Add> CODEC =
                Codec.of(add -> Payload.of(add.amount), bytes -> new Add(bytes.asLong()));
    }

    private record Sum(long total) {
        static final Codec<Sum> CODEC =
                Codec.of(sum -> Payload.of(sum.total), bytes -> new Sum(bytes.asLong()));
    }

    private final ThreeHosts cluster = new ThreeHosts(RaftOptions.defaults());
    private RaftGroup group;

    @BeforeEach
    void start() throws IOException {
        group = cluster.startAlone("n1").open("sum", List.of(NodeId.of("n1")), new SumMachine());
    }

    @AfterEach
    void stop() throws IOException {
        cluster.close();
    }

    @Test
    void commandsAndResponsesUseTheApplicationsTypes() throws Exception {
        var typed = group.typed(new Codecs<>(Add.CODEC, Add.CODEC, Sum.CODEC));
        assertThat(get(typed.propose(new Add(3)))).isEqualTo(new Sum(3));
        try (var session = typed.renewingSession()) {
            assertThat(get(session.propose(new Add(4)))).isEqualTo(new Sum(7));
        }
        assertThat(get(typed.read(new Add(0)))).isEqualTo(new Sum(7));
        assertThat(typed.group()).isSameAs(group);
    }

    @Test
    void undecodableResponseReportsThatTheCommandTookEffect() throws Exception {
        Codec<Sum> strange =
                Codec.of(
                        Sum.CODEC::encode,
                        bytes -> {
                            throw new AssertionError("what is this");
                        });
        var typed = group.typed(new Codecs<>(Add.CODEC, Add.CODEC, strange));
        assertThatThrownBy(() -> get(typed.propose(new Add(3))))
                .hasCauseInstanceOf(OutcomeUnknown.class)
                .hasMessageContaining("took effect")
                .hasRootCauseMessage("what is this");
        assertThatThrownBy(() -> get(typed.read(new Add(0), ReadLevel.LOCAL)))
                .hasCauseInstanceOf(NotDone.class);
        assertThat(get(group.read(Payload.EMPTY, ReadLevel.LOCAL)).asLong()).isEqualTo(3);
    }

    @Test
    void failuresMatchThoseOfTheUntypedGroup() {
        var typed = group.typed(new Codecs<>(Add.CODEC, Add.CODEC, Sum.CODEC));
        group.close();
        assertThat(typed.propose(new Add(1)).handle((sum, why) -> why).join())
                .isInstanceOf(NotDone.class);
    }
}
