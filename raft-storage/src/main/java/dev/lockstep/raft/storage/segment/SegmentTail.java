package dev.lockstep.raft.storage.segment;

import dev.lockstep.raft.storage.format.Blocks;
import java.io.IOException;

/**
 * The part of a segment after its last intact batch.
 *
 * @param verdict its classification
 * @param from the first block after that batch
 * @param until the block after the last non-blank one, or {@code from} if all are blank
 * @param bad the first bad block; meaningful only for a corrupt tail
 */
public record SegmentTail(Verdict verdict, int from, int until, int bad) {
    public enum Verdict {
        /** Nothing was written. */
        CLEAN,
        /** Only a marker remains, so the erasure of a torn batch may be incomplete. */
        WIPED,
        /** A batch with an unwritten block, whose sync therefore never returned. */
        TORN,
        /** Data that may have been synced and has changed since. */
        CORRUPT
    }

    /**
     * Classifies the blocks from {@code from} on. No intact batch starts there, and no batch starts
     * later.
     *
     * <p>Only one batch is written at a time, so a crash can leave only blocks of a batch that
     * starts at {@code from}. It is torn if that block is blank, or is intact and another block of
     * its batch is blank. If that block is corrupt, it may have been a complete, synced batch.
     * Without a usable segment header no block can be validated, so nothing proves that the batch
     * was torn.
     */
    public static SegmentTail classify(SegmentReader reader, int from) throws IOException {
        int until = from;
        int firstBlank = Integer.MAX_VALUE;
        int firstBad = Integer.MAX_VALUE;
        boolean isWritten = false;
        for (int block = from; block < reader.segment().blocks(); block++) {
            Blocks.State state = reader.state(block);
            if (state == Blocks.State.BLANK || state == Blocks.State.MARKED) {
                firstBlank = Math.min(firstBlank, block);
            } else {
                isWritten = true;
            }
            until = state == Blocks.State.BLANK ? until : block + 1;
            if (state != Blocks.State.INTACT) {
                firstBad = Math.min(firstBad, block);
            }
        }
        int bad = firstBad < until ? firstBad : from;
        if (!isWritten) {
            return new SegmentTail(until == from ? Verdict.CLEAN : Verdict.WIPED, from, until, bad);
        }
        boolean torn = reader.segment().isUsable() && firstBlank < batchUntil(reader, from);
        return new SegmentTail(torn ? Verdict.TORN : Verdict.CORRUPT, from, until, bad);
    }

    /** Returns whether the segment's data ends with its last intact batch. */
    public boolean holdsNothing() {
        return verdict == Verdict.CLEAN || verdict == Verdict.WIPED;
    }

    /** Returns the end of the batch that provably starts at {@code from}, or else {@code from}. */
    private static int batchUntil(SegmentReader reader, int from) throws IOException {
        return switch (reader.state(from)) {
            case BLANK, MARKED -> from + 1;
            case INTACT -> reader.beginsBatch(from) ? from + 1 + reader.following(from) : from;
            case CORRUPT -> from;
        };
    }
}
