package dev.lockstep.raft.storage;

import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.storage.disk.Disk;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/** What an inspection tells. */
public final class RecordingVisitor implements LogVisitor {
    final List<StoredRecord> records = new ArrayList<>();
    public final List<StoredDamage> damages = new ArrayList<>();
    final List<Long> unfinished = new ArrayList<>();

    public static RecordingVisitor of(Disk disk, UUID host) throws IOException {
        RecordingVisitor heard = new RecordingVisitor();
        StorageInspection.walk(disk, host, heard);
        return heard;
    }

    @Override
    public void record(StoredRecord record) {
        records.add(record);
    }

    @Override
    public void damage(StoredDamage damage) {
        damages.add(damage);
    }

    @Override
    public void unfinished(String file, long offset) {
        unfinished.add(offset);
    }

    /** The record of an entry; fails when none is told. */
    public StoredRecord entry(GroupId group, long index) {
        return records.stream()
                .filter(record -> record.kind().equals("ENTRY"))
                .filter(record -> record.group() == group.key() && record.index() == index)
                .findFirst()
                .orElseThrow();
    }
}
