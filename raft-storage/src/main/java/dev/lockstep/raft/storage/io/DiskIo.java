package dev.lockstep.raft.storage.io;

import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * The file operations that the internal packages use. Each has the contract of the same method of
 * the exported {@code Disk}. They cannot use that interface, because its package depends on them.
 */
public interface DiskIo {
    long usableBytes() throws IOException;

    long totalBytes() throws IOException;

    Closeable lock() throws IOException;

    List<String> list() throws IOException;

    File create(String name) throws IOException;

    File open(String name) throws IOException;

    File openToRead(String name) throws IOException;

    File openToProve(String name) throws IOException;

    void rename(String from, String to) throws IOException;

    void delete(String name) throws IOException;

    void syncDirectory() throws IOException;

    @Override
    String toString();

    /** An open file, with the contract of {@code Disk.File}. */
    interface File extends Closeable {
        String name();

        long size() throws IOException;

        int read(ByteBuffer target, long position) throws IOException;

        void write(ByteBuffer source, long position) throws IOException;

        void sync() throws IOException;
    }
}
