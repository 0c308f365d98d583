package dev.lockstep.raft.jackson;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.NoSuchElementException;

/**
 * A sorted sequence, as a list of short lists. Unlike a {@code TreeSet}, it needs one reference per
 * element, and is built in linear time from elements that are already in order.
 */
final class SortedChunks<E> implements Iterable<E> {
    /** A chunk starts with this many elements, and is split at twice as many. */
    private static final int CHUNK = 256;

    private final Comparator<E> comparator;

    /** No chunk is empty. */
    private final List<List<E>> chunks = new ArrayList<>(1);

    SortedChunks(Collection<E> elements, Comparator<E> comparator) {
        this.comparator = comparator;
        List<E> sorted = new ArrayList<>(elements);
        sorted.sort(comparator);
        for (int i = 0; i < sorted.size(); i += CHUNK) {
            chunks.add(new ArrayList<>(sorted.subList(i, Math.min(i + CHUNK, sorted.size()))));
        }
    }

    /** Returns the index of the last chunk that does not start after the element, or else 0. */
    private int chunkOf(E element) {
        int low = 0;
        int high = chunks.size() - 1;
        while (low < high) {
            int middle = (low + high + 1) >>> 1;
            if (comparator.compare(chunks.get(middle).get(0), element) <= 0) {
                low = middle;
            } else {
                high = middle - 1;
            }
        }
        return low;
    }

    void add(E element) {
        if (chunks.isEmpty()) {
            chunks.add(new ArrayList<>(List.of(element)));
            return;
        }
        int index = chunkOf(element);
        List<E> chunk = chunks.get(index);
        int found = Collections.binarySearch(chunk, element, comparator);
        chunk.add(found < 0 ? -found - 1 : found, element);
        if (chunk.size() == 2 * CHUNK) {
            List<E> upper = chunk.subList(CHUNK, chunk.size());
            chunks.add(index + 1, new ArrayList<>(upper));
            upper.clear();
        }
    }

    /** Removes this very instance, which must be present. */
    @SuppressWarnings("ReferenceEquality")
    void remove(E element) {
        int index = chunkOf(element);
        int found = Collections.binarySearch(chunks.get(index), element, comparator);
        if (found >= 0 && chunks.get(index).get(found) == element) {
            removeAt(index, found);
            return;
        }
        // The search misses if an element was modified, or if several compare alike.
        for (Iterator<E> all = iterator(); all.hasNext(); ) {
            if (all.next() == element) {
                all.remove();
                return;
            }
        }
    }

    private void removeAt(int chunk, int offset) {
        chunks.get(chunk).remove(offset);
        if (chunks.get(chunk).isEmpty()) {
            chunks.remove(chunk);
        }
    }

    /** Returns an iterator that leaves it to the caller to detect misuse. */
    @Override
    public Iterator<E> iterator() {
        return new Iterator<>() {
            private int chunk;
            private int offset;

            @Override
            public boolean hasNext() {
                return chunk < chunks.size() - 1
                        || (chunk < chunks.size() && offset < chunks.get(chunk).size());
            }

            @Override
            public E next() {
                if (!hasNext()) {
                    throw new NoSuchElementException();
                }
                if (offset == chunks.get(chunk).size()) {
                    chunk++;
                    offset = 0;
                }
                return chunks.get(chunk).get(offset++);
            }

            @Override
            public void remove() {
                removeAt(chunk, --offset);
            }
        };
    }
}
