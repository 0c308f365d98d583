package dev.lockstep.raft.storage;

import dev.lockstep.raft.storage.io.DiskIo;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * Converts between the exported {@link Disk} and the internal {@link DiskIo}, for simulations and
 * offline tools. A host on a file system uses no adapter.
 */
final class DiskAdapters {
    private DiskAdapters() {}

    /** Unwraps the result of {@link #exported}, so that a file system directory is recognized. */
    static DiskIo internal(Disk disk) {
        return disk instanceof Exported exported ? exported.disk() : new Internal(disk);
    }

    static DiskIo.File internal(Disk.File file) {
        return new InternalFile(file);
    }

    static Disk exported(DiskIo disk) {
        return new Exported(disk);
    }

    static Disk.File exported(DiskIo.File file) {
        return new ExportedFile(file);
    }

    private record Internal(Disk disk) implements DiskIo {
        @Override
        public long usableBytes() throws IOException {
            return disk.usableBytes();
        }

        @Override
        public long totalBytes() throws IOException {
            return disk.totalBytes();
        }

        @Override
        public Closeable lock() throws IOException {
            return disk.lock();
        }

        @Override
        public List<String> list() throws IOException {
            return disk.list();
        }

        @Override
        public DiskIo.File create(String name) throws IOException {
            return internal(disk.create(name));
        }

        @Override
        public DiskIo.File open(String name) throws IOException {
            return internal(disk.open(name));
        }

        @Override
        public DiskIo.File openToRead(String name) throws IOException {
            return internal(disk.openToRead(name));
        }

        @Override
        public DiskIo.File openToProve(String name) throws IOException {
            return internal(disk.openToProve(name));
        }

        @Override
        public void rename(String from, String to) throws IOException {
            disk.rename(from, to);
        }

        @Override
        public void delete(String name) throws IOException {
            disk.delete(name);
        }

        @Override
        public void syncDirectory() throws IOException {
            disk.syncDirectory();
        }

        @Override
        public String toString() {
            return disk.toString();
        }
    }

    private record InternalFile(Disk.File file) implements DiskIo.File {
        @Override
        public String name() {
            return file.name();
        }

        @Override
        public long size() throws IOException {
            return file.size();
        }

        @Override
        public int read(ByteBuffer target, long position) throws IOException {
            return file.read(target, position);
        }

        @Override
        public void write(ByteBuffer source, long position) throws IOException {
            file.write(source, position);
        }

        @Override
        public void sync() throws IOException {
            file.sync();
        }

        @Override
        public void close() throws IOException {
            file.close();
        }
    }

    private record Exported(DiskIo disk) implements Disk {
        @Override
        public long usableBytes() throws IOException {
            return disk.usableBytes();
        }

        @Override
        public long totalBytes() throws IOException {
            return disk.totalBytes();
        }

        @Override
        public Closeable lock() throws IOException {
            return disk.lock();
        }

        @Override
        public List<String> list() throws IOException {
            return disk.list();
        }

        @Override
        public Disk.File create(String name) throws IOException {
            return exported(disk.create(name));
        }

        @Override
        public Disk.File open(String name) throws IOException {
            return exported(disk.open(name));
        }

        @Override
        public Disk.File openToRead(String name) throws IOException {
            return exported(disk.openToRead(name));
        }

        @Override
        public Disk.File openToProve(String name) throws IOException {
            return exported(disk.openToProve(name));
        }

        @Override
        public void rename(String from, String to) throws IOException {
            disk.rename(from, to);
        }

        @Override
        public void delete(String name) throws IOException {
            disk.delete(name);
        }

        @Override
        public void syncDirectory() throws IOException {
            disk.syncDirectory();
        }

        @Override
        public String toString() {
            return disk.toString();
        }
    }

    private record ExportedFile(DiskIo.File file) implements Disk.File {
        @Override
        public String name() {
            return file.name();
        }

        @Override
        public long size() throws IOException {
            return file.size();
        }

        @Override
        public int read(ByteBuffer target, long position) throws IOException {
            return file.read(target, position);
        }

        @Override
        public void write(ByteBuffer source, long position) throws IOException {
            file.write(source, position);
        }

        @Override
        public void sync() throws IOException {
            file.sync();
        }

        @Override
        public void close() throws IOException {
            file.close();
        }
    }
}
