package dev.lockstep.raft.runtime.loop;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class TaskListsTest {
    @Test
    void interleavedListsKeepTheirOrderWhileSlotsGrowShrinkAndAreReused() {
        var lists = new TaskLists<Integer>();
        for (int length : new int[] {3, 100, 10_000, 100}) {
            int[] first = {lists.append(TaskLists.NONE, 0), lists.append(TaskLists.NONE, 1)};
            int[] last = first.clone();
            for (int task = 2; task < 2 * length; task++) {
                last[task % 2] = lists.append(last[task % 2], task);
            }
            for (int list = 0; list < 2; list++) {
                int slot = first[list];
                for (int task = list; task < 2 * length; task += 2) {
                    int next = lists.next(slot);
                    assertThat(lists.take(slot)).isEqualTo(task);
                    slot = next;
                }
                assertThat(slot).isEqualTo(TaskLists.NONE);
            }
        }
    }
}
