package dev.lockstep.raft.core;

import static dev.lockstep.raft.core.CoreProbe.at;
import static dev.lockstep.raft.core.CoreProbe.id;
import static dev.lockstep.raft.core.CoreProbe.logFrom;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.core.event.Effect;
import dev.lockstep.raft.core.event.Event;
import dev.lockstep.raft.message.AppendEntries;
import dev.lockstep.raft.message.RequestVote;
import dev.lockstep.raft.message.TimeoutNow;
import dev.lockstep.raft.model.Fault;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/** A core's effects run once and in order, even if the runner steps the core or throws. */
class OutboxTest {
    private final CoreProbe probe = CoreProbe.follower(3, 4);
    private final List<Effect> ran = new ArrayList<>();

    /** Delivers an append with two committed entries. */
    private void receiveAppend() {
        probe.step(new Event.Received(id(2), new AppendEntries(4, at(0, 0), logFrom(1, 4, 4), 2)));
    }

    /** Records each effect and then passes it to the action. */
    private void drain(Consumer<Effect> then) {
        probe.core.drainEffects(
                effect -> {
                    ran.add(effect);
                    then.accept(effect);
                });
    }

    private <T> List<T> ran(Class<T> type) {
        return ran.stream().filter(type::isInstance).map(type::cast).toList();
    }

    @Test
    void committedEntriesAreDispatchedOnceThoughTheRunnerThrowsAfterThem() {
        receiveAppend();
        IllegalStateException failure = new IllegalStateException("a listener");
        assertThatThrownBy(
                        () ->
                                drain(
                                        effect -> {
                                            if (!ran(Effect.Apply.class).isEmpty()) {
                                                throw failure;
                                            }
                                        }))
                .isSameAs(failure);
        drain(effect -> {});
        assertThat(ran(Effect.Apply.class)).hasSize(1);
    }

    @Test
    void voteRequestMadeDuringADrainWaitsForThePersistOfItsTerm() {
        receiveAppend();
        drain(
                effect -> {
                    if (effect instanceof Effect.RoleChanged changed && changed.leader() != null) {
                        probe.step(new Event.Received(id(2), new TimeoutNow(4)));
                    }
                });
        List<Effect.Send> votes =
                ran(Effect.Send.class).stream()
                        .filter(send -> send.message() instanceof RequestVote)
                        .toList();
        assertThat(votes).isNotEmpty().allMatch(Effect.Send::afterPersist);
        List<Effect.Persist> persists = ran(Effect.Persist.class);
        Effect.Persist last = persists.get(persists.size() - 1);
        assertThat(last.token().term()).isEqualTo(5);
        assertThat(ran.indexOf(last)).isLessThan(ran.indexOf(votes.get(0)));
    }

    @Test
    void haltDuringADrainIsReportedAndSuppressesLaterEffects() {
        Fault fault = new Fault(Fault.Code.BUG, "a test");
        receiveAppend();
        drain(
                effect -> {
                    if (effect instanceof Effect.RoleChanged) {
                        probe.step(new Event.Failed(fault));
                    }
                });
        assertThat(ran.get(ran.size() - 1)).isEqualTo(new Effect.Halt(fault));
        assertThat(ran(Effect.Apply.class)).isEmpty();
    }
}
