package dev.lockstep.raft.storage.index;

import static dev.lockstep.raft.storage.index.IndexFile.PAGE_ENTRIES;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/**
 * A list of record locations and lengths, in pages. Beyond the host's share of the heap, only the
 * last page and the one last read stay in memory. Not thread-safe.
 */
final class EntryLocations {
    private final IndexFile file;
    private final List<IndexPage> pages = new ArrayList<>(0);

    /** The offset of element 0 in the first page. */
    private int start;

    /** The page last read from the file, or null. */
    private @Nullable IndexPage loaded;

    /** The last page, or null if unknown. An append through it avoids two cache misses. */
    private @Nullable IndexPage tail;

    private int tailNumber;

    EntryLocations(IndexFile file) {
        this.file = file;
    }

    long place(int i) {
        return pageOf(i).place(offsetOf(i));
    }

    int length(int i) {
        return pageOf(i).length(offsetOf(i));
    }

    /** Replaces an element, or appends one. */
    void set(int i, long place, int length) {
        if (tail != null && numberOf(i) == tailNumber && !tail.isEvicted()) {
            tail.set(offsetOf(i), place, length, file);
            return;
        }
        if (numberOf(i) == pages.size()) {
            if (!pages.isEmpty()) {
                pages.get(pages.size() - 1).evictIfNeeded(file);
            }
            // A log that has filled one page is likely to fill the next.
            pages.add(new IndexPage(pages.isEmpty() ? 2 : PAGE_ENTRIES));
        }
        tailNumber = pages.size() - 1;
        tail = pages.get(tailNumber);
        pageOf(i).set(offsetOf(i), place, length, file);
    }

    /** Keeps only a range, whose first element becomes element 0. */
    void retain(int from, int until) {
        tail = null;
        if (from == until) {
            remove(pages);
            start = 0;
            return;
        }
        remove(pages.subList(numberOf(until - 1) + 1, pages.size()));
        remove(pages.subList(0, numberOf(from)));
        start = offsetOf(from);
        if (pages.size() == 1) { // keeps idle groups small
            pageOf(0).trim(start, start + until - from, file);
            start = 0;
            loaded = null;
        }
    }

    void forEachRun(int from, int until, Consumer<IndexPage.Run> action) {
        for (int i = from; i < until; i += PAGE_ENTRIES - offsetOf(i)) {
            runsInPage(i, until).forEach(action);
        }
    }

    /** Returns the first element of a range whose segment matches, or {@code until}. */
    int find(int from, int until, LongPredicate segment) {
        for (int i = from; i < until; i += PAGE_ENTRIES - offsetOf(i)) {
            for (IndexPage.Run run : runsInPage(i, until)) {
                if (segment.test(run.segment())) {
                    return i - offsetOf(i) + run.first();
                }
            }
        }
        return until;
    }

    private List<IndexPage.Run> runsInPage(int from, int until) {
        int count = Math.min(until - from, PAGE_ENTRIES - offsetOf(from));
        IndexPage page = count == PAGE_ENTRIES ? pages.get(numberOf(from)) : pageOf(from);
        return page.runs(offsetOf(from), offsetOf(from) + count);
    }

    private IndexPage pageOf(int i) {
        IndexPage page = pages.get(numberOf(i));
        if (page.isEvicted()) {
            if (loaded != null) {
                loaded.evictIfNeeded(file);
            }
            page.load(file);
            loaded = page;
        }
        return page;
    }

    private void remove(List<IndexPage> range) {
        if (range.contains(loaded)) {
            loaded = null;
        }
        range.forEach(page -> page.release(file));
        range.clear();
    }

    private int numberOf(int i) {
        return (start + i) / PAGE_ENTRIES;
    }

    private int offsetOf(int i) {
        return (start + i) % PAGE_ENTRIES;
    }

    /** Reads the place of an element that is about to be appended. Needs no lock. */
    long prefetch(int i) {
        IndexPage page = tail;
        return page == null ? 0 : page.prefetch(offsetOf(i));
    }
}
