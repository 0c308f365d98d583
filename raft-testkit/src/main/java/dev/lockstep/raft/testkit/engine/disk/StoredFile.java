package dev.lockstep.raft.testkit.engine.disk;

import dev.lockstep.raft.testkit.sim.SeededRandom;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * An inode: the visible contents, the durable contents and the unsynced writes.
 *
 * <p>A power loss keeps, independently for each sector, either its durable contents or any version
 * written since the last sync. The size likewise becomes the durable size or any later one.
 */
final class StoredFile {
    private static final int SECTORS_OF_BLOCK = 8;

    private final Sectors seen = new Sectors();
    private final Sectors durable = new Sectors();

    /** The sectors written since the last sync, in order; the list below holds their contents. */
    private int[] unsyncedSectors = new int[16];

    private final List<byte[]> unsyncedContents = new ArrayList<>();
    private final List<Long> unsyncedSizes = new ArrayList<>();

    long size() {
        return seen.size();
    }

    long allocatedBytes() {
        return seen.allocatedBytes();
    }

    int read(ByteBuffer target, long position) {
        return seen.read(target, position);
    }

    void write(byte[] source, long position) {
        long before = seen.size();
        seen.write(source, position);
        if (seen.size() != before) {
            unsyncedSizes.add(seen.size());
        }
        if (source.length > 0) {
            int last = (int) ((position + source.length - 1) / Sectors.BYTES);
            for (int sector = (int) (position / Sectors.BYTES); sector <= last; sector++) {
                noteUnsynced(sector);
            }
        }
    }

    private void noteUnsynced(int sector) {
        int count = unsyncedContents.size();
        if (count == unsyncedSectors.length) {
            unsyncedSectors = Arrays.copyOf(unsyncedSectors, 2 * count);
        }
        unsyncedSectors[count] = sector;
        unsyncedContents.add(seen.get(sector));
    }

    /** Returns the unsynced versions of each sector, oldest first. */
    private Map<Integer, List<byte[]>> unsynced() {
        Map<Integer, List<byte[]>> contents = new TreeMap<>();
        for (int i = 0; i < unsyncedContents.size(); i++) {
            contents.computeIfAbsent(unsyncedSectors[i], s -> new ArrayList<>(1))
                    .add(unsyncedContents.get(i));
        }
        return contents;
    }

    void sync() {
        for (int i = 0; i < unsyncedContents.size(); i++) {
            int sector = unsyncedSectors[i];
            durable.put(sector, seen.get(sector));
        }
        durable.resize(seen.size());
        forgetUnsynced();
    }

    /**
     * Fails a sync as Linux does: some sectors are written, and the rest are marked clean, so that
     * a later sync skips them. Readers may or may not still see the unwritten data.
     */
    void failSync(SeededRandom random) {
        boolean sizeKept = random.nextBoolean();
        long size = sizeKept ? seen.size() : durable.size();
        unsynced()
                .forEach(
                        (sector, contents) -> {
                            if (random.nextBoolean()) {
                                durable.put(sector, contents.get(contents.size() - 1));
                            } else if (random.nextBoolean()) {
                                seen.put(sector, durable.get(sector));
                            }
                        });
        resizeDurable(size);
        forgetUnsynced();
    }

    /** Keeps a random part of the unsynced data and discards the rest. */
    void losePower(SeededRandom random) {
        // Drawn per file, so that keeping everything and losing everything are both frequent.
        double keep = random.pick(List.of(0.0, 1.0, 0.5, random.nextDouble()));
        long size = durable.size();
        if (!unsyncedSizes.isEmpty() && random.chance(keep)) {
            size = random.pick(unsyncedSizes);
        }
        unsynced()
                .forEach(
                        (sector, contents) -> {
                            if (random.chance(keep)) {
                                boolean newest = random.chance(keep);
                                durable.put(
                                        sector,
                                        newest
                                                ? contents.get(contents.size() - 1)
                                                : random.pick(contents));
                            }
                        });
        resizeDurable(size);
        seen.copyFrom(durable);
        forgetUnsynced();
    }

    /** Silently corrupts both the durable and the visible contents. */
    void flip(long position, int mask) {
        int sector = (int) (position / Sectors.BYTES);
        for (Sectors content : List.of(seen, durable)) {
            byte[] bytes = content.get(sector).clone();
            bytes[(int) (position % Sectors.BYTES)] ^= (byte) mask;
            content.put(sector, bytes);
        }
    }

    /** Flips a bit in a random sector; returns false if the chosen sector is all zeros. */
    boolean flipRandomBit(SeededRandom dice) {
        int sector = writtenSector(dice);
        if (sector < 0) {
            return false;
        }
        long position = (long) sector * Sectors.BYTES;
        long within = Math.min(Sectors.BYTES, seen.size() - position);
        flip(position + dice.nextLong(within), 1 << dice.nextInt(Byte.SIZE));
        return true;
    }

    /** Copies one random block over another; returns false if the chosen blocks are unsuitable. */
    boolean misplace(SeededRandom dice) {
        int from = writtenSector(dice) / SECTORS_OF_BLOCK * SECTORS_OF_BLOCK;
        int to = writtenSector(dice) / SECTORS_OF_BLOCK * SECTORS_OF_BLOCK;
        long end = Math.max(from, to) + (long) SECTORS_OF_BLOCK;
        if (from == to || end * Sectors.BYTES > seen.size()) {
            return false;
        }
        for (int i = 0; i < SECTORS_OF_BLOCK; i++) {
            durable.put(to + i, durable.get(from + i));
            seen.put(to + i, seen.get(from + i));
        }
        return true;
    }

    /** Picks a random sector; returns -1 if it is all zeros or the file is empty. */
    private int writtenSector(SeededRandom dice) {
        long sectors = (seen.size() + Sectors.BYTES - 1) / Sectors.BYTES;
        if (sectors == 0) {
            return -1;
        }
        int sector = (int) dice.nextLong(sectors);
        for (byte each : durable.get(sector)) {
            if (each != 0) {
                return sector;
            }
        }
        return -1;
    }

    boolean isClean() {
        return unsyncedContents.isEmpty() && unsyncedSizes.isEmpty();
    }

    /** Sets the durable size, discarding sectors that survived past it. */
    private void resizeDurable(long size) {
        durable.resize(seen.size());
        durable.resize(size);
    }

    private void forgetUnsynced() {
        unsyncedContents.clear();
        unsyncedSizes.clear();
    }
}
