package dev.lockstep.raft.storage.tools;

import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.storage.LogVisitor;
import dev.lockstep.raft.storage.StorageInspection;
import dev.lockstep.raft.storage.StoredDamage;
import dev.lockstep.raft.storage.StoredRecord;
import java.io.IOException;
import java.util.HexFormat;
import java.util.Locale;

/** Prints the records of one group, in the order in which they were written. */
final class DumpCommand implements LogVisitor {
    private final Terminal terminal;
    private final long key;
    private final long from;
    private final long to;
    private final boolean payload;
    private long records;
    private boolean intact = true;

    /**
     * @param from the first entry index to print; records other than entries are printed only if it
     *     is 0
     */
    DumpCommand(Terminal terminal, GroupId group, long from, long to, boolean payload) {
        this.terminal = terminal;
        this.key = group.key();
        this.from = from;
        this.to = to;
        this.payload = payload;
    }

    /** Prints the records and returns whether the log is intact. */
    boolean run(DataDirectory directory) throws IOException {
        StorageInspection.walk(directory.view(), directory.identity().incarnation(), this);
        terminal.print("%d records", records);
        return intact;
    }

    @Override
    public void record(StoredRecord record) {
        boolean entry = record.kind().equals("ENTRY");
        if (record.group() != key
                || (entry ? record.index() < from || record.index() > to : from > 0)) {
            return;
        }
        records++;
        terminal.print(
                "%s:%d batch %d %s %d:%d %d bytes %08x %s",
                record.file(),
                record.offset(),
                record.batch(),
                record.kind(),
                record.term(),
                record.index(),
                record.bytes(),
                record.checksum(),
                record.says());
        if (payload && record.payload().size() > 0) {
            terminal.print("  %s", HexFormat.of().formatHex(record.payload().toByteArray()));
        }
    }

    @Override
    public void damage(StoredDamage damage) {
        intact = false;
        terminal.print(
                "%s:%d DAMAGED: %s%s",
                damage.file(),
                damage.offset(),
                damage.what(),
                damage.lost().isEmpty()
                        ? ""
                        : String.format(Locale.ROOT, ", %d records lost", damage.lost().size()));
    }

    @Override
    public void unfinished(String file, long offset) {
        terminal.print("%s:%d incomplete write, interrupted by a crash", file, offset);
    }
}
