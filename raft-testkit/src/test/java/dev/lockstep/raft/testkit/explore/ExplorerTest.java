package dev.lockstep.raft.testkit.explore;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("slow")
@Tag("simulation")
class ExplorerTest {
    /** Allows only the delivery of messages that are already in flight. */
    private static final Bounds NO_EVENTS = new Bounds(5, 8, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0);

    private final ByteArrayOutputStream printed = new ByteArrayOutputStream();
    private final PrintStream out = new PrintStream(printed, true, StandardCharsets.UTF_8);

    @ParameterizedTest
    @EnumSource
    void safetyHoldsInTheFirstExploredStates(Model model) {
        Explorer explorer = new Explorer(model, 75_000, out);
        assertThat(explorer.run()).as("%s", printed).isNull();
        assertThat(explorer.states()).isGreaterThanOrEqualTo(75_000);
        assertThat(explorer.depth()).isGreaterThan(4);
    }

    @Test
    void boundedExplorationTerminates() {
        Explorer explorer = new Explorer(Model.THREE_SERVERS, NO_EVENTS, 1_000_000, out);
        assertThat(explorer.run()).as("%s", printed).isNull();
        assertThat(explorer.isComplete()).isTrue();
        assertThat(explorer.states()).isBetween(1_000L, 100_000L);
    }

    @Test
    void explorationIsDeterministic() {
        assertThat(figures()).isEqualTo(figures());
    }

    private List<Long> figures() {
        Explorer explorer = new Explorer(Model.FOUR_SERVERS_CHANGE, 20_000, out);
        explorer.run();
        return List.of(explorer.states(), explorer.transitions(), (long) explorer.depth());
    }

    @Test
    void lastLineReportsTheTotals() {
        int exit = Explore.run(new String[] {"--states", "5000"}, out);
        String[] lines = printed.toString(StandardCharsets.UTF_8).split("\n", -1);
        assertThat(exit).isZero();
        assertThat(lines[lines.length - 2])
                .contains("distinct states, all to depth", "transitions", "0 violations");
    }

    /**
     * The explorer looks up cached transitions. Here cores execute every action, at other times and
     * with other timeouts, to show that the fields that the digest omits do not matter.
     */
    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4})
    void statesWithEqualDigestsBehaveAlike(long seed) {
        SplittableRandom random = new SplittableRandom(seed);
        Model model = seed % 2 == 0 ? Model.FOUR_SERVERS_CHANGE : Model.THREE_SERVERS;
        StateSpace space = new StateSpace(model.symbols(), model.bounds());
        StateDigest digest = new StateDigest(space.symbols.options.electionTimeout().toNanos());
        for (int way = 0; way < 150; way++) {
            int[] state = space.bootstrapped();
            List<LiveServer> live = new ArrayList<>();
            for (int i = 0; i < model.size; i++) {
                LiveServer.Start start = space.server(state, i).start();
                live.add(new LiveServer(space.symbols, start, random.nextLong()));
            }
            for (int step = 0; step < 60; step++) {
                state = walk(space, state, live, random);
                for (int i = 0; i < model.size; i++) {
                    assertThat(live.get(i).digest(digest))
                            .as("server %s in way %s of seed %s", i, way, seed)
                            .isEqualTo(space.server(state, i).digest());
                }
            }
        }
    }

    private static int[] walk(
            StateSpace space, int[] state, List<LiveServer> live, SplittableRandom random) {
        List<Integer> actions = new ArrayList<>();
        List<int[]> states = new ArrayList<>();
        space.successors(
                state,
                new StateSpace.Successors() {
                    @Override
                    public void next(int action, int[] next) {
                        actions.add(action);
                        states.add(next);
                    }

                    @Override
                    public void broken(int action, Violation violation) {
                        throw violation;
                    }
                });
        if (actions.isEmpty()) {
            return state;
        }
        int at = random.nextInt(actions.size());
        int action = actions.get(at);
        int server = Action.server(action);
        if (Action.kind(action) == Action.Kind.CRASH) {
            LiveServer.Start start =
                    live.get(server).crash(Action.kept(action), Action.parts(action));
            live.set(server, new LiveServer(space.symbols, start, random.nextLong()));
        } else if (Action.kind(action) != Action.Kind.DROP) {
            live.get(server).perform(action);
        }
        return states.get(at);
    }
}
