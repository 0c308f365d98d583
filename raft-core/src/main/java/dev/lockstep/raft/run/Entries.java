package dev.lockstep.raft.run;

import dev.lockstep.raft.model.Entry;
import java.util.AbstractList;
import java.util.List;
import java.util.RandomAccess;

/** An immutable list of entries that consists of {@linkplain Run runs}. */
public abstract sealed class Entries extends AbstractList<Entry> implements RandomAccess
        permits Run, RunSequence {
    Entries() {}

    /** Returns the list itself if it consists of runs, or else each entry as a run of one. */
    public static Entries of(List<Entry> entries) {
        if (entries instanceof Entries runs) {
            return runs;
        }
        return entries.isEmpty()
                ? RunSequence.EMPTY
                : join(entries.stream().map(Run::of).toArray(Run[]::new));
    }

    /** Returns the entries of several runs. The array must not be modified afterwards. */
    public static Entries join(Run... runs) {
        return runs.length == 1 ? runs[0] : new RunSequence(runs);
    }

    public abstract int runCount();

    public abstract Run run(int number);

    /** Returns the sum of {@link Entry#weightBytes}. */
    public abstract long weightBytes();

    /** Returns the index of the last entry, of which there must be one. */
    public abstract long lastIndex();
}
