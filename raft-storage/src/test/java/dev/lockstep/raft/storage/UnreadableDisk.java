package dev.lockstep.raft.storage;

import dev.lockstep.raft.storage.disk.Disk;
import dev.lockstep.raft.storage.format.Blocks;
import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * Reads anything but one sector of one file, or one page of several, until that is written as a
 * whole. A part of it isn't taken: the system would have to read the rest.
 *
 * @param offset where it begins, or any byte of it
 */
public record UnreadableDisk(Disk disk, String file, long offset, int unitBytes)
        implements DelegatingDisk {
    public static final int PAGE_BYTES = 4096;

    public UnreadableDisk(Disk disk, String file, long offset) {
        this(disk, file, offset, Blocks.BYTES);
    }

    @Override
    public Disk.File open(String name) throws IOException {
        Disk.File opened = disk.open(name);
        return name.equals(file) ? new UnreadableFile(opened) : opened;
    }

    private final class UnreadableFile implements DelegatingDisk.File {
        private final Disk.File file;
        private final long from = offset / unitBytes * unitBytes;
        private boolean isWritten;

        UnreadableFile(Disk.File file) {
            this.file = file;
        }

        @Override
        public Disk.File file() {
            return file;
        }

        @Override
        public int read(ByteBuffer target, long position) throws IOException {
            refuse(touches(target, position));
            return file.read(target, position);
        }

        @Override
        public void write(ByteBuffer source, long position) throws IOException {
            boolean isWhole = position <= from && from + unitBytes <= position + source.remaining();
            refuse(touches(source, position) && !isWhole);
            file.write(source, position);
            isWritten |= isWhole;
        }

        private boolean touches(ByteBuffer bytes, long position) {
            return position < from + unitBytes && from < position + bytes.remaining();
        }

        private void refuse(boolean isUnreadable) throws IOException {
            if (isUnreadable && !isWritten) {
                throw new IOException("Input/output error");
            }
        }
    }
}
