package dev.lockstep.raft.core.log;

import dev.lockstep.raft.model.Entry;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.RecoveredReplica;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The entries whose positions are known but whose stored contents are corrupt. A lost snapshot is
 * recorded as a corrupt first entry.
 *
 * <p>A replica with such entries still votes, which needs only positions. It does not campaign, and
 * it acknowledges, commits and applies only up to the first one. It never truncates them by itself,
 * although a later leader may if they conflict.
 */
public final class CorruptEntries {
    private static final long FIRST_INDEX = 1;

    private final LogView log;

    /** The indexes for which no copy has arrived. There may be very many. */
    private NavigableSet<Long> missing = Collections.emptyNavigableSet();

    /**
     * The sequence numbers of copies that are not durable yet, by index; about one round's worth.
     */
    private NavigableMap<Long, Long> copied = Collections.emptyNavigableMap();

    /** The copies not yet submitted to storage. */
    private List<Entry> copies = List.of();

    /** The sequence number of the last copy received. */
    private long lastReceived;

    /** The sequence number of the last copy submitted to storage. */
    private long lastSubmitted;

    private @Nullable Fault fault;

    public CorruptEntries(LogView log, RecoveredReplica recovered) {
        this.log = log;
        for (LogPosition position : recovered.damaged()) {
            addMissing(position.index());
        }
        if (recovered.lacksState()) {
            addMissing(FIRST_INDEX);
        }
        if (!missing.isEmpty()) {
            fault = recovered.damage();
        }
    }

    public boolean exist() {
        return !missing.isEmpty() || !copied.isEmpty();
    }

    /** Returns the last index before the first corrupt entry, or {@link Long#MAX_VALUE}. */
    public long intactUpTo() {
        long first = missing.isEmpty() ? Long.MAX_VALUE : missing.first() - 1;
        return copied.isEmpty() ? first : Math.min(first, copied.firstKey() - 1);
    }

    /** Returns whether the snapshot that precedes the log is lost. */
    public boolean lacksState() {
        return !missing.isEmpty() && missing.first() <= log.base().index();
    }

    /** Returns a description of the corruption, or null if there is none. */
    public @Nullable Fault fault() {
        return fault;
    }

    void truncatedFrom(long index) {
        if (!exist()) {
            return;
        }
        missing.tailSet(index, true).clear();
        copied.tailMap(index, true).clear();
        copies.removeIf(copy -> copy.index() >= index);
        endIfDone();
    }

    /** Discards the corrupt entries that a snapshot now covers. */
    void forgetUpTo(long index) {
        if (!exist()) {
            return;
        }
        missing.headSet(index, true).clear();
        copied.headMap(index, true).clear();
        copies.removeIf(copy -> copy.index() <= index);
        endIfDone();
    }

    /** Returns the copies not yet submitted to storage, and marks them as submitted. */
    List<Entry> takeCopies() {
        if (copies.isEmpty()) {
            return List.of();
        }
        List<Entry> taken = List.copyOf(copies);
        lastSubmitted = lastReceived;
        copies.clear();
        return taken;
    }

    long lastSubmitted() {
        return lastSubmitted;
    }

    /** Marks the entries as missing again after storage refused their copies. */
    public void copiesRefused() {
        if (!exist()) {
            return;
        }
        copies.clear();
        missing.addAll(copied.keySet());
        copied.clear();
    }

    /** Records a corrupt entry, and returns whether it is new. */
    public boolean add(long index, Fault why) {
        if (copied.containsKey(index) || !addMissing(index)) {
            return false;
        }
        fault = fault == null ? why : fault;
        return true;
    }

    public boolean contains(long index) {
        return missing.contains(index) || copied.containsKey(index);
    }

    /** Returns whether the entry is corrupt and no copy has arrived. */
    public boolean isMissing(long index) {
        return missing.contains(index);
    }

    public boolean hasMissing() {
        return !missing.isEmpty();
    }

    public long firstMissing() {
        return missing.first();
    }

    /** Returns the missing indexes after the log's base, ascending. */
    public Iterable<Long> missingInLog() {
        return missing.tailSet(log.base().index(), false);
    }

    /** Queues a copy for storage. The entry counts as corrupt until the copy is durable. */
    public void addCopy(Entry entry) {
        copies.add(entry);
        missing.remove(entry.index());
        copied.put(entry.index(), ++lastReceived);
    }

    public int pendingCopies() {
        return copied.size();
    }

    /**
     * Records that the copies up to a sequence number are durable; returns whether there were any.
     */
    public boolean copiesPersisted(long count) {
        boolean any = exist() && copied.values().removeIf(copy -> copy <= count);
        endIfDone();
        return any;
    }

    /** Records that an entry was read successfully, and returns whether it was missing. */
    public boolean markReadable(long index) {
        boolean wasMissing = exist() && missing.remove(index);
        endIfDone();
        return wasMissing;
    }

    /** Allocates the collections on first use, to keep healthy groups small. */
    private boolean addMissing(long index) {
        if (!exist()) {
            missing = new TreeSet<>();
            copied = new TreeMap<>();
            copies = new ArrayList<>();
        }
        return missing.add(index);
    }

    private void endIfDone() {
        if (!exist()) {
            fault = null;
        }
    }
}
