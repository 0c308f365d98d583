package dev.lockstep.examples.kv.store;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/**
 * The deadlines of keys, in the order in which the keys expire. Each page knows the memory of its
 * keys, so expiry can detach a whole page without visiting them.
 */
final class DeadlineIndex {
    private static final int PAGE_KEYS = 256;

    /** In order. No page is empty. */
    private final List<Page> pages = new ArrayList<>();

    private int size;

    /** A key's deadline, and the {@link MemoryLimit#sizeOf size} of its entry. */
    record Deadline(long millis, Key key, int bytes) implements Comparable<Deadline> {
        @Override
        public int compareTo(Deadline other) {
            int byTime = Long.compare(millis, other.millis);
            return byTime != 0 ? byTime : key.compareTo(other.key);
        }
    }

    /** Consecutive deadlines and the sum of their bytes. */
    static final class Page {
        final List<Deadline> deadlines = new ArrayList<>();
        long bytes;

        /** Moves the first {@code count} deadlines to a new page. */
        private Page takeFirst(int count) {
            Page taken = new Page();
            List<Deadline> first = deadlines.subList(0, count);
            taken.deadlines.addAll(first);
            first.clear();
            for (Deadline deadline : taken.deadlines) {
                taken.bytes += deadline.bytes();
            }
            bytes -= taken.bytes;
            return taken;
        }
    }

    int size() {
        return size;
    }

    /** Returns the earliest deadline, or {@link StoredValue#NEVER} if there is none. */
    long earliestMillis() {
        return pages.isEmpty() ? StoredValue.NEVER : pages.get(0).deadlines.get(0).millis();
    }

    /** Adds a deadline that is not in the index. */
    void add(Deadline deadline) {
        if (pages.isEmpty()) {
            pages.add(new Page());
        }
        int index = pageOf(deadline);
        Page page = pages.get(index);
        if (page.deadlines.isEmpty() || lastMillis(page) < deadline.millis()) {
            page.deadlines.add(deadline);
        } else {
            page.deadlines.add(-Collections.binarySearch(page.deadlines, deadline) - 1, deadline);
        }
        page.bytes += deadline.bytes();
        size++;
        if (page.deadlines.size() == PAGE_KEYS) {
            pages.add(index, page.takeFirst(PAGE_KEYS / 2));
        }
    }

    /** Removes a deadline that is in the index, and returns the index's instance of its key. */
    Key remove(Deadline deadline) {
        int index = pageOf(deadline);
        Page page = pages.get(index);
        Deadline removed =
                page.deadlines.remove(Collections.binarySearch(page.deadlines, deadline));
        page.bytes -= deadline.bytes();
        size--;
        if (page.deadlines.isEmpty()) {
            pages.remove(index);
        } else {
            mergeIntoPrevious(index + 1);
            mergeIntoPrevious(index);
        }
        return removed.key();
    }

    /** Removes and returns the deadlines up to and including the given time, in order. */
    List<Page> removeThrough(long millis) {
        int whole = 0;
        while (whole < pages.size() && lastMillis(pages.get(whole)) <= millis) {
            whole++;
        }
        List<Page> due = new ArrayList<>(pages.subList(0, whole));
        if (whole > 0) {
            pages.subList(0, whole).clear();
        }
        if (earliestMillis() <= millis) {
            Page first = pages.get(0);
            int count = 1;
            while (first.deadlines.get(count).millis() <= millis) {
                count++;
            }
            due.add(first.takeFirst(count));
        }
        for (Page page : due) {
            size -= page.deadlines.size();
        }
        return due;
    }

    private static long lastMillis(Page page) {
        return page.deadlines.get(page.deadlines.size() - 1).millis();
    }

    /** Returns the last page that does not start after the deadline, or else the first page. */
    private int pageOf(Deadline deadline) {
        int low = 0;
        int high = pages.size() - 1;
        if (high > 0 && pages.get(high).deadlines.get(0).compareTo(deadline) <= 0) {
            return high; // new deadlines are usually the latest
        }
        while (low < high) {
            int middle = (low + high + 1) >>> 1;
            if (pages.get(middle).deadlines.get(0).compareTo(deadline) <= 0) {
                low = middle;
            } else {
                high = middle - 1;
            }
        }
        return low;
    }

    /** Merges sparse neighbors, which keeps the memory per key within {@link MemoryLimit}'s. */
    private void mergeIntoPrevious(int index) {
        if (index == 0 || index == pages.size()) {
            return;
        }
        Page lower = pages.get(index - 1);
        Page upper = pages.get(index);
        if (lower.deadlines.size() + upper.deadlines.size() <= PAGE_KEYS / 2) {
            lower.deadlines.addAll(upper.deadlines);
            lower.bytes += upper.bytes;
            pages.remove(index);
        }
    }
}
