package dev.lockstep.raft.jackson;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonTypeName;
import dev.lockstep.raft.node.Codecs;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.EventSink;
import dev.lockstep.raft.testkit.upgrade.UpgradeCheck;
import java.util.function.ToLongFunction;
import org.junit.jupiter.api.Test;

/** A rolling deploy must apply the old form of a command that has gained a component. */
class ChangedCommandTest {
    sealed interface OldChange {}

    sealed interface Change {}

    @JsonTypeName("Sell")
    record OldSell() implements OldChange {}

    record Sell(long amount) implements Change {}

    record Look() implements OldChange, Change {}

    record Refund(long amount) implements Change {}

    record State(long sold) {}

    private static final Codecs<Change, String, Long> CODECS =
            JsonCodecs.of(Change.class, String.class, Long.class);

    private static final class Shop<C> extends JsonStateMachine<State, C, String, Long> {
        private final ToLongFunction<C> amount;

        Shop(Codecs<C, String, Long> codecs, ToLongFunction<C> amount) {
            super(codecs, State.class, new State(0));
            this.amount = amount;
        }

        @Override
        protected Long apply(C change, Command entry, EventSink events) {
            setState(new State(state().sold() + amount.applyAsLong(change)));
            return state().sold();
        }

        @Override
        protected Long read(String query) {
            return state().sold();
        }
    }

    /** Rolls to a release that counts at least this much for a sale. */
    private static void roll(long least, Change... samples) {
        var old = JsonCodecs.of(OldChange.class, String.class, Long.class);
        UpgradeCheck.of(
                        () ->
                                new Shop<>(
                                        CODECS,
                                        change ->
                                                change instanceof Sell sell
                                                        ? Math.max(least, sell.amount())
                                                        : 0),
                        CODECS)
                .commands(samples)
                .rollFrom(() -> new Shop<>(old, change -> change instanceof OldSell ? 1 : 0));
    }

    @Test
    void checkDoesNotPassWithoutApplyingTheCommand() {
        assertThatThrownBy(() -> roll(0, new Sell(2), new Look()))
                .hasMessageContainingAll("\"amount\"", "no Sell was applied");
    }

    @Test
    void oldFormFindsAChangedEffectAndANewTypeNeedsNone() {
        roll(1, new Sell(2), new Sell(0), new Refund(3));

        assertThatThrownBy(() -> roll(0, new Sell(2), new Sell(0)))
                .isInstanceOf(AssertionError.class)
                .hasMessageContaining("upgrading");
    }
}
