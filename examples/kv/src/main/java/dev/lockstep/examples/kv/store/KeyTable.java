package dev.lockstep.examples.kv.store;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;
import org.jspecify.annotations.Nullable;

/**
 * A sorted map from keys to values: a B+ tree of two levels.
 *
 * <p>Both levels keep the keys' hashes in arrays, so a lookup touches a few cache lines, where a
 * {@code TreeMap} follows two pointers per comparison. A copy for a snapshot only clones arrays.
 * Lookups stay logarithmic if hashes collide, and they change nothing.
 */
final class KeyTable {
    /** A time before every deadline. */
    static final long NOTHING_EXPIRED = Long.MIN_VALUE;

    private static final int PAGE_KEYS = 256;

    private final int pageKeys;

    /** In key order. No page is empty, unless it is the only one. */
    private final List<Page> pages = new ArrayList<>();

    /** The hash of each page's first key. The element for the first page is not used. */
    private long[] firstHashes = new long[1];

    private int size;

    KeyTable() {
        this(PAGE_KEYS);
    }

    KeyTable(int pageKeys) {
        this.pageKeys = pageKeys;
        pages.add(new Page(pageKeys));
    }

    int size() {
        return size;
    }

    @Nullable StoredValue get(Key key) {
        Page page = pages.get(pageOf(key));
        int at = page.search(key);
        return at < 0 ? null : page.values[at];
    }

    /** Returns the table's instance of the key, or the argument if the key is absent. */
    Key intern(Key key) {
        Page page = pages.get(pageOf(key));
        int at = page.search(key);
        return at < 0 ? key : page.keys[at];
    }

    /** Sets the key's value and returns the previous one. */
    @Nullable StoredValue put(Key key, StoredValue value) {
        int index = pageOf(key);
        Page page = pages.get(index);
        int at = page.search(key);
        if (value.deadlineMillis() > page.latestDeadlineMillis) {
            page.latestDeadlineMillis = value.deadlineMillis();
        }
        if (at >= 0) {
            StoredValue old = page.values[at];
            page.values[at] = value;
            return old;
        }
        page.insert(-at - 1, key, value);
        size++;
        if (page.size == pageKeys) {
            split(index);
        }
        return null;
    }

    /** Removes the key and returns its value. */
    @Nullable StoredValue remove(Key key) {
        int index = pageOf(key);
        Page page = pages.get(index);
        int at = page.search(key);
        if (at < 0) {
            return null;
        }
        StoredValue old = page.values[at];
        page.copyTail(at + 1, page, at);
        page.truncate(page.size - 1);
        size--;
        firstHashes[index] = page.hashes[0];
        if (!mergeIntoPrevious(index + 1)) {
            mergeIntoPrevious(index);
        }
        return old;
    }

    /**
     * Returns the unexpired entries from {@code first} onward. The table must not change meanwhile.
     */
    Iterable<Map.Entry<Key, StoredValue>> from(Key first, long expiredThroughMillis) {
        return () -> new Cursor(first, expiredThroughMillis);
    }

    /** Returns the last unexpired keys in key order, at most {@code count}. */
    List<Key> lastKeys(int count, long expiredThroughMillis) {
        Key[] keys = new Key[count];
        int first = count;
        for (int index = pages.size() - 1; index >= 0 && first > 0; index--) {
            Page page = pages.get(index);
            if (page.latestDeadlineMillis <= expiredThroughMillis) {
                continue;
            }
            for (int at = page.size - 1; at >= 0 && first > 0; at--) {
                if (!page.isExpired(at, expiredThroughMillis)) {
                    keys[--first] = page.keys[at];
                }
            }
        }
        return Arrays.asList(keys).subList(first, count);
    }

    /** Returns an independent table that shares the keys and values. */
    KeyTable copy() {
        KeyTable copy = new KeyTable(pageKeys);
        copy.pages.clear();
        for (Page page : pages) {
            Page clone = new Page(pageKeys);
            clone.append(page, 0);
            copy.pages.add(clone);
        }
        copy.firstHashes = firstHashes.clone();
        copy.size = size;
        return copy;
    }

    /** Returns the last page whose first key is not after the key, or else the first page. */
    private int pageOf(Key key) {
        long hash = key.hash();
        int low = 0;
        int high = pages.size() - 1;
        while (low < high) {
            int middle = (low + high + 1) >>> 1;
            long first = firstHashes[middle];
            if (first < hash || (first == hash && pages.get(middle).keys[0].compareTo(key) <= 0)) {
                low = middle;
            } else {
                high = middle - 1;
            }
        }
        return low;
    }

    private void split(int index) {
        Page lower = pages.get(index);
        Page upper = new Page(pageKeys);
        upper.append(lower, pageKeys / 2);
        lower.truncate(pageKeys / 2);
        lower.tightenLatestDeadline();
        upper.tightenLatestDeadline();
        if (firstHashes.length == pages.size()) {
            firstHashes = Arrays.copyOf(firstHashes, 2 * pages.size());
        }
        System.arraycopy(firstHashes, index + 1, firstHashes, index + 2, pages.size() - index - 1);
        firstHashes[index + 1] = upper.hashes[0];
        pages.add(index + 1, upper);
    }

    /** Merges sparse neighbors, which keeps the memory per key within {@link MemoryLimit}'s. */
    private boolean mergeIntoPrevious(int index) {
        if (index == 0 || index == pages.size()) {
            return false;
        }
        Page lower = pages.get(index - 1);
        Page upper = pages.get(index);
        if (lower.size > 0 && upper.size > 0 && lower.size + upper.size > pageKeys * 7 / 8) {
            return false;
        }
        lower.append(upper, 0);
        firstHashes[index - 1] = lower.hashes[0];
        pages.remove(index);
        System.arraycopy(firstHashes, index + 1, firstHashes, index, pages.size() - index);
        return true;
    }

    private static final class Page {
        final long[] hashes;
        final Key[] keys;
        final StoredValue[] values;
        int size;

        /** No deadline in the page is later, so a scan can skip a page that has expired. */
        long latestDeadlineMillis = NOTHING_EXPIRED;

        Page(int capacity) {
            hashes = new long[capacity];
            keys = new Key[capacity];
            values = new StoredValue[capacity];
        }

        /** Returns a position in the manner of {@link Arrays#binarySearch}. */
        int search(Key key) {
            int at = Arrays.binarySearch(hashes, 0, size, key.hash());
            return at < 0 || keys[at].equals(key) ? at : Arrays.binarySearch(keys, 0, size, key);
        }

        boolean isExpired(int at, long throughMillis) {
            return throughMillis != NOTHING_EXPIRED && values[at].deadlineMillis() <= throughMillis;
        }

        void tightenLatestDeadline() {
            // Each value is a likely cache miss, so stop when the old bound proves to be exact.
            long bound = latestDeadlineMillis;
            latestDeadlineMillis = NOTHING_EXPIRED;
            for (int at = 0; at < size && latestDeadlineMillis < bound; at++) {
                latestDeadlineMillis = Math.max(latestDeadlineMillis, values[at].deadlineMillis());
            }
        }

        void insert(int at, Key key, StoredValue value) {
            copyTail(at, this, at + 1);
            hashes[at] = key.hash();
            keys[at] = key;
            values[at] = value;
            size++;
        }

        void append(Page source, int from) {
            source.copyTail(from, this, size);
            size += source.size - from;
            latestDeadlineMillis = Math.max(latestDeadlineMillis, source.latestDeadlineMillis);
        }

        void copyTail(int from, Page target, int to) {
            System.arraycopy(hashes, from, target.hashes, to, size - from);
            System.arraycopy(keys, from, target.keys, to, size - from);
            System.arraycopy(values, from, target.values, to, size - from);
        }

        void truncate(int kept) {
            Arrays.fill(keys, kept, size, null);
            Arrays.fill(values, kept, size, null);
            size = kept;
        }
    }

    private final class Cursor implements Iterator<Map.Entry<Key, StoredValue>> {
        private final long expiredThroughMillis;
        private int index;
        private int at;

        Cursor(Key first, long expiredThroughMillis) {
            this.expiredThroughMillis = expiredThroughMillis;
            index = pageOf(first);
            int found = pages.get(index).search(first);
            at = found < 0 ? -found - 1 : found;
        }

        @Override
        public boolean hasNext() {
            for (; index < pages.size(); index++, at = 0) {
                Page page = pages.get(index);
                if (page.latestDeadlineMillis > expiredThroughMillis) {
                    for (; at < page.size; at++) {
                        if (!page.isExpired(at, expiredThroughMillis)) {
                            return true;
                        }
                    }
                }
            }
            return false;
        }

        @Override
        public Map.Entry<Key, StoredValue> next() {
            if (!hasNext()) {
                throw new NoSuchElementException();
            }
            Page page = pages.get(index);
            int current = at++;
            return Map.entry(page.keys[current], page.values[current]);
        }
    }
}
