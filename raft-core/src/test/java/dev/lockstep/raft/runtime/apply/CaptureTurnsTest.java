package dev.lockstep.raft.runtime.apply;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.runtime.apply.CaptureTurns.Turn;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class CaptureTurnsTest {
    private final ArrayDeque<Runnable> timers = new ArrayDeque<>();
    private final CaptureTurns turns = new CaptureTurns(1, (task, nanos) -> timers.add(task));
    private final List<String> granted = new ArrayList<>();
    private final Map<String, Turn> byOwner = new HashMap<>();

    private Turn request(String owner, boolean isAwaited) {
        Turn turn = turns.newTurn(owner, () -> granted.add(owner));
        byOwner.put(owner, turn);
        if (turn.request(isAwaited)) {
            granted.add(owner);
        }
        return turn;
    }

    private void check(int times) {
        for (int i = 0; i < times; i++) {
            timers.remove().run();
        }
    }

    @Test
    void turnOfAHungStateMachineLapsesAndCountsAgainFromItsCapture() {
        Turn hung = request("hung", false);
        Turn second = request("second", false);
        request("third", false);
        check(2);
        assertThat(turns.holders()).containsExactly("second");
        hung.captured(() -> false);
        second.end();
        assertThat(turns.holders()).containsExactly("hung");
        hung.end();
        assertThat(turns.holders()).containsExactly("third");
    }

    @Test
    void turnWhoseOutputGrowsNeitherLapsesNorIsCancelled() {
        Turn slow = request("slow", false);
        slow.captured(() -> false);
        slow.working(new AtomicLong()::incrementAndGet);
        request("second", false);
        check(100);
        slow.cancel();
        assertThat(granted).containsExactly("slow");
    }

    @Test
    void copyThatWaitsForAFreeThreadKeepsItsTurn() {
        request("queued", false).captured(() -> false);
        request("second", false);
        check(100);
        assertThat(granted).containsExactly("queued");
    }

    @Test
    void watchedTurnStallsAfterAMinuteAndUntilItAdvancesOrEnds() {
        List<Integer> stalls = new ArrayList<>();
        Turn hung = request("hung", false);
        check(100); // its capture waits in the queue, as it does during a long restore
        hung.watch(stalls::add);
        check(59);
        assertThat(stalls).isEmpty();
        check(1);
        assertThat(stalls).containsExactly(1);
        hung.captured(() -> false);
        hung.working(() -> 0);
        check(100);
        hung.end();
        assertThat(stalls).containsExactly(1, -1, 1, -1);
        check(1);
        assertThat(timers).isEmpty();
    }

    @Test
    void turnThatIsQueuedOrSlowDoesNotStall() {
        List<Integer> stalls = new ArrayList<>();
        Turn slow = request("slow", false);
        slow.watch(stalls::add);
        slow.captured(() -> false);
        check(100);
        slow.working(new AtomicLong()::incrementAndGet);
        check(100);
        slow.working(() -> 0);
        for (int i = 0; i < 5; i++) {
            slow.advanced();
            check(50);
        }
        assertThat(stalls).isEmpty();
    }

    @Test
    void awaitedTurnsDoNotStarveTheOthers() {
        List.of("a", "b", "c").forEach(owner -> request(owner, false));
        List.of("x", "y", "z").forEach(owner -> request(owner, true));
        for (int i = 0; i < 6; i++) {
            byOwner.get(granted.get(i)).end();
        }
        assertThat(granted).containsExactly("a", "x", "b", "y", "c", "z");
    }
}
