package dev.lockstep.raft.cli.batch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.lockstep.raft.cli.console.CommandException;
import dev.lockstep.raft.cli.console.Exit;
import dev.lockstep.raft.cli.console.Output;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class GroupBatchTest {
    private final StringWriter out = new StringWriter();
    private final CompletableFuture<String> firstProgress = new CompletableFuture<>();
    private final PrintWriter err =
            new PrintWriter(new StringWriter()) {
                @Override
                public void println(String line) {
                    if (line.contains("groups: 2 of 3;")) {
                        firstProgress.complete(line);
                    }
                }
            };
    private final Output output = new Output(new PrintWriter(out), err, false);
    private final GroupBatch batch = new GroupBatch(List.of("a", "b", "c"));

    @Test
    void slowGroupIsShownAndDelaysOnlyTheOutputOfLaterGroups() {
        batch.forEach(
                output,
                2,
                (group, own) -> {
                    if (group.equals("b")) {
                        own.progress("n2 in b").update(0.5, "catching up");
                        await(firstProgress);
                    }
                    own.text(group);
                    return group;
                });
        assertThat(firstProgress)
                .isCompletedWithValue("66% groups: 2 of 3; 50% n2 in b: catching up");
        assertThat(out.toString().lines()).containsExactly("a", "b", "c");
    }

    @Test
    void concurrencyReachesItsLimitAndStaysWithinIt() {
        AtomicInteger running = new AtomicInteger();
        Set<Integer> seen = ConcurrentHashMap.newKeySet();
        CompletableFuture<String> full = new CompletableFuture<>();
        new GroupBatch(IntStream.range(0, 50).mapToObj(Integer::toString).toList())
                .forEach(
                        output,
                        4,
                        (group, own) -> {
                            int now = running.incrementAndGet();
                            seen.add(now);
                            if (Integer.parseInt(group) >= 10) {
                                if (now == 4) {
                                    full.complete(group);
                                }
                                await(full);
                            }
                            running.decrementAndGet();
                            return group;
                        });
        assertThat(seen).containsExactlyInAnyOrder(1, 2, 3, 4);
    }

    @Test
    void mistakeAffectsOnlyTheFirstGroup() {
        Set<String> attempted = ConcurrentHashMap.newKeySet();
        assertFails(
                Exit.UNAUTHORIZED,
                "a, b, c",
                (group, own) -> {
                    attempted.add(group);
                    throw new CommandException(Exit.UNAUTHORIZED, "rejected");
                });
        assertThat(attempted).containsExactly("a");
    }

    @Test
    void unknownOutcomeIsNotHiddenByAConcurrentRefusal() {
        assertFails(
                Exit.UNKNOWN,
                "b, c",
                (group, own) -> {
                    if (group.equals("a")) {
                        return group;
                    }
                    throw new CommandException(
                            group.equals("b") ? Exit.UNKNOWN : Exit.REFUSED, "failed");
                });
    }

    private void assertFails(Exit exit, String notDone, GroupRunner.Action action) {
        assertThatExceptionOfType(CommandException.class)
                .isThrownBy(() -> batch.forEach(output, 8, action))
                .withMessageEndingWith("not attempted: " + notDone)
                .satisfies(e -> assertThat(e.exit).isEqualTo(exit));
    }

    private static void await(CompletableFuture<String> event) {
        event.orTimeout(1, TimeUnit.MINUTES).join();
    }
}
