package dev.lockstep.raft.harness.history;

import dev.lockstep.raft.testkit.check.Operation.Outcome;
import java.io.Closeable;
import java.io.IOException;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.EnumMap;
import java.util.Map;

/** Streams calls to a file, one JSON object per line. Thread-safe. */
public final class HistoryWriter implements Closeable {
    /** Without this last line, writes that were in flight may be missing from the file. */
    static final String END = "{\"complete\":true}";

    private final Writer out;
    private final Map<Outcome, Long> counts = new EnumMap<>(Outcome.class);
    private boolean intact = true;
    private long acknowledgedWrites;

    /** Creates or replaces the file. */
    public HistoryWriter(Path file) throws IOException {
        out = Files.newBufferedWriter(file);
    }

    /** Appends a call. */
    public synchronized void write(Call call) throws IOException {
        boolean wasIntact = intact;
        intact = false;
        out.write(CallJson.format(call));
        out.write('\n');
        intact = wasIntact;
        counts.merge(call.response().outcome(), 1L, Long::sum);
        if (call.response().isOk() && !call.request().isRead()) {
            acknowledgedWrites++;
        }
    }

    /** Returns the number of calls written with this outcome. */
    public synchronized long count(Outcome outcome) {
        return counts.getOrDefault(outcome, 0L);
    }

    /** Returns the number of successful calls written that are not reads. */
    public synchronized long acknowledgedWrites() {
        return acknowledgedWrites;
    }

    /** Closes the file without marking it as complete, because calls may be missing. */
    public synchronized void abandon() throws IOException {
        intact = false;
        out.close();
    }

    /** Marks the history as complete, unless a call could not be written, and closes the file. */
    @Override
    public synchronized void close() throws IOException {
        try (out) {
            if (intact) {
                intact = false;
                out.write(END + "\n");
            }
        }
    }
}
