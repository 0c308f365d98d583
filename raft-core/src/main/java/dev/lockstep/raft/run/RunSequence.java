package dev.lockstep.raft.run;

import dev.lockstep.raft.model.Entry;
import java.util.Arrays;
import java.util.Objects;

/** The entries of any number of runs. */
final class RunSequence extends Entries {
    static final Entries EMPTY = new RunSequence(new Run[0]);

    private final Run[] runs;

    /** The position in this list at which each run starts, and then the size. */
    private final int[] starts;

    private final long weightBytes;

    RunSequence(Run[] runs) {
        this.runs = runs;
        this.starts = new int[runs.length + 1];
        long bytes = 0;
        for (int i = 0; i < runs.length; i++) {
            starts[i + 1] = starts[i] + runs[i].size();
            bytes += runs[i].weightBytes();
        }
        this.weightBytes = bytes;
    }

    @Override
    public int size() {
        return starts[runs.length];
    }

    @Override
    public Entry get(int position) {
        int found = Arrays.binarySearch(starts, Objects.checkIndex(position, size()));
        int number = found >= 0 ? found : -found - 2;
        return runs[number].get(position - starts[number]);
    }

    @Override
    public int runCount() {
        return runs.length;
    }

    @Override
    public Run run(int number) {
        return runs[number];
    }

    @Override
    public long weightBytes() {
        return weightBytes;
    }

    @Override
    public long lastIndex() {
        return runs[runs.length - 1].lastIndex();
    }
}
