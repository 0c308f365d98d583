package dev.lockstep.raft.runtime.snapshot;

import dev.lockstep.raft.message.CompressedChunk;
import dev.lockstep.raft.message.Message;
import dev.lockstep.raft.message.SnapshotChunk;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.SnapshotId;
import java.util.zip.DataFormatException;
import java.util.zip.Deflater;
import java.util.zip.Inflater;

/**
 * Deflates and inflates snapshot chunks. Each chunk is a stream of its own, so chunks can be
 * repeated, reordered and mixed with plain ones, and no native memory outlives a call.
 *
 * <p>The runtime does both on the receive loop, in order with plain chunks, and charges both forms
 * to the memory budget. A chunk is compressed only if a sample of it, and then the whole chunk,
 * shrinks by at least an eighth. A corrupt chunk counts as lost, and the rest of its file is
 * requested plain.
 */
final class ChunkCompression {
    /** The native memory of a deflater. */
    static final int DEFLATER_BYTES = 256 << 10;

    private static final int SAMPLES = 8;
    private static final int SAMPLE_BYTES = 2 << 10;

    private ChunkCompression() {}

    /** Returns the chunk compressed, or the chunk itself unless that saves an eighth. */
    static Message deflate(SnapshotChunk chunk) {
        SnapshotId id = chunk.id();
        Payload plain = chunk.bytes();
        if (id == null || plain.size() > CompressedChunk.MAX_PLAIN_BYTES) {
            return chunk;
        }
        // Deflate is slowest on random data, so a sample decides whether a large chunk is tried.
        if (plain.size() > 2 * SAMPLES * SAMPLE_BYTES && shrink(sample(plain)).size() == 0) {
            return chunk;
        }
        Payload deflated = shrink(plain);
        return deflated.size() == 0
                ? chunk
                : new CompressedChunk(id, chunk.offset(), plain.size(), deflated);
    }

    private static Payload sample(Payload plain) {
        byte[] sample = new byte[SAMPLES * SAMPLE_BYTES];
        for (int i = 0; i < SAMPLES; i++) {
            plain.from(plain.size() / SAMPLES * i)
                    .asByteBuffer()
                    .get(sample, i * SAMPLE_BYTES, SAMPLE_BYTES);
        }
        return Payload.wrap(sample);
    }

    /** Returns an empty payload if the stream does not fit in seven eighths of the input. */
    private static Payload shrink(Payload plain) {
        byte[] out = new byte[plain.size() * 7 / 8];
        Deflater deflater = new Deflater(Deflater.BEST_SPEED);
        try {
            deflater.setInput(plain.asByteBuffer());
            deflater.finish();
            int size = 0;
            while (!deflater.finished() && size < out.length) {
                size += deflater.deflate(out, size, out.length - size);
            }
            return deflater.finished() ? Payload.wrap(out, 0, size) : Payload.EMPTY;
        } finally {
            deflater.end();
        }
    }

    /**
     * Inflates a chunk into a buffer of its declared size.
     *
     * @throws DataFormatException unless the data is one intact stream of exactly that size
     */
    static SnapshotChunk inflate(CompressedChunk chunk) throws DataFormatException {
        byte[] out = new byte[chunk.plainBytes() + 1]; // the extra byte reveals a longer stream
        Inflater inflater = new Inflater();
        try {
            inflater.setInput(chunk.deflated().asByteBuffer());
            int size = 0;
            int added;
            do {
                added = inflater.inflate(out, size, out.length - size);
                size += added;
            } while (added > 0 && size < out.length && !inflater.finished());
            if (!inflater.finished() || inflater.getRemaining() > 0 || size != chunk.plainBytes()) {
                throw new DataFormatException(
                        "not one stream of the declared " + chunk.plainBytes() + " bytes");
            }
            return new SnapshotChunk(chunk.id(), chunk.offset(), Payload.wrap(out, 0, size));
        } finally {
            inflater.end();
        }
    }
}
