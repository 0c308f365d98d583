package dev.lockstep.raft.testkit.diagnosis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.DurableStateMachine;
import dev.lockstep.raft.spi.Note;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.testkit.RaftSimulation;
import dev.lockstep.raft.testkit.SimulationFailure;
import dev.lockstep.raft.testkit.SimulationOf;
import dev.lockstep.raft.testkit.diagnosis.Ledger.Bug;
import dev.lockstep.raft.testkit.sim.SeededRandom;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

@Tag("slow")
@Isolated
class LedgerBugsTest {
    private static SimulationOf simulation(Supplier<Ledger> ledger) {
        return RaftSimulation.of(ledger).commands(Ledger::command).questions(Ledger::question);
    }

    private static Finding diagnose(Supplier<Ledger> ledger, Function<StateMachine, ?> view) {
        SeededRandom random = new SeededRandom(1);
        List<Command> log =
                IntStream.rangeClosed(1, 60)
                        .mapToObj(
                                i -> new Command(new LogPosition(1, i), i, Ledger.command(random)))
                        .toList();
        List<Payload> queries =
                Stream.generate(() -> Ledger.question(random)).limit(30).distinct().toList();
        return new Subject(ledger, new StateComparison(view, true)).diagnose(log, queries);
    }

    @ParameterizedTest
    @EnumSource(names = "NONE", mode = EnumSource.Mode.EXCLUDE)
    void experimentsNameTheCause(Bug bug) {
        assertThat(diagnose(() -> new Ledger(bug), null).text()).contains(bug.explanation);
    }

    @Test
    void correctLedgerHasNoFindings() {
        assertThat(diagnose(DurableLedger::new, each -> ((Ledger) each).state())).isNull();
        for (Supplier<Ledger> correct :
                List.<Supplier<Ledger>>of(DurableLedger::new, () -> new Ledger(Bug.NONE))) {
            SimulationOf simulation =
                    simulation(correct)
                            .compareSnapshots()
                            .compareStates(Ledger.class, Ledger::state);
            for (long seed = 1; seed <= Long.getLong("seeds", 1); seed++) {
                assertThat(simulation.run(seed).ok()).isPositive();
            }
        }
    }

    @Test
    void viewWithoutEqualsIsNotBlamedOnTheStateMachine() {
        assertThat(diagnose(() -> new Ledger(Bug.NONE), each -> each).text())
                .contains("implements equals()");
    }

    @Test
    void storedClockIsFoundByComparingSnapshots() {
        assertThatThrownBy(
                        () ->
                                simulation(() -> new Ledger(Bug.STORES_CLOCK))
                                        .compareSnapshots()
                                        .only()
                                        .run(1))
                .hasMessageStartingWith("seed 1: the state machine reads the system clock");
    }

    @Test
    void missingFieldIsNamedShrunkAndReplayed() {
        assertThat(findAndReplay(Bug.FIELD_NOT_SAVED))
                .hasMessageContaining("fields that differ after restore(): receipts\n")
                .hasMessageContaining("shrunk from");
    }

    @Tag("long")
    @ParameterizedTest
    @EnumSource(names = "NONE", mode = EnumSource.Mode.EXCLUDE)
    void simulationFindsAndExplains(Bug bug) {
        SimulationFailure failure = findAndReplay(bug);
        if (bug.name().endsWith("THROWS")) {
            assertThat(failure.getCause().getStackTrace()[0].getClassName())
                    .isEqualTo(Ledger.class.getName());
        }
    }

    private static SimulationFailure findAndReplay(Bug bug) {
        SimulationOf plain = simulation(() -> new Ledger(bug));
        SimulationOf simulation =
                bug == Bug.STORES_CLOCK ? plain.compareStates(Ledger.class, Ledger::state) : plain;
        SimulationFailure failure =
                catchThrowableOfType(
                        SimulationFailure.class,
                        () -> IntStream.rangeClosed(1, 3).forEach(simulation::run));
        assertThat(failure).isNotNull();
        Matcher parts =
                Pattern.compile(
                                "(?s)(.*)\nscheduled faults.*\nreplay: simulation(?:\\.only\\((.*?)\\))?\\.run\\((\\d+)L\\);.*\nreport: (.*?)\ntrace: (.*?)\n.*")
                        .matcher(failure.getMessage());
        assertThat(parts.matches()).as(failure.getMessage()).isTrue();
        assertThat(parts.group(1)).contains(bug.explanation);
        assertThat(Path.of(URI.create(parts.group(4)))).isNotEmptyFile();
        assertThat(Path.of(parts.group(5))).isNotEmptyFile();
        SimulationOf replay =
                parts.group(2) == null
                        ? simulation
                        : simulation.only(
                                Pattern.compile("\\d+")
                                        .matcher(parts.group(2))
                                        .results()
                                        .map(number -> Integer.valueOf(number.group()))
                                        .toArray(Integer[]::new));
        assertThatThrownBy(() -> replay.run(Long.parseLong(parts.group(3))))
                .hasMessageContaining(bug.explanation);
        return failure;
    }

    /** Fails unless it is called as the contract of a durable state machine promises. */
    private static final class DurableLedger extends Ledger implements DurableStateMachine {
        private boolean open;
        private boolean uncommitted;

        DurableLedger() {
            super(Bug.NONE);
        }

        @Override
        public List<Note> open() {
            open = true;
            return List.of();
        }

        @Override
        public boolean hasExistingData() {
            return false;
        }

        @Override
        public Payload apply(Command command) {
            assertThat(open).isTrue();
            uncommitted = true;
            return super.apply(command);
        }

        @Override
        public SnapshotSource snapshot() {
            assertThat(uncommitted).isFalse();
            return super.snapshot();
        }

        @Override
        public void commit(List<Note> notes) {
            uncommitted = false;
        }

        @Override
        public void sync() {}

        @Override
        public void clear() {
            throw new AssertionError("the simulator creates a new instance instead");
        }
    }
}
