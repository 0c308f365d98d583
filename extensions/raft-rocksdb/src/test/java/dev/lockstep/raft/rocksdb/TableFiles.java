package dev.lockstep.raft.rocksdb;

import dev.lockstep.raft.spi.Directories;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** Finds and corrupts the table files of a database. */
final class TableFiles {
    private TableFiles() {}

    static List<Path> tableFiles(Path database) throws IOException {
        return Directories.list(database).stream()
                .filter(file -> file.toString().endsWith(".sst"))
                .toList();
    }

    /** A table file names its column family. */
    static Path fileOfRows(Path database) throws IOException {
        for (Path file : tableFiles(database)) {
            if (!Files.readString(file, StandardCharsets.ISO_8859_1).contains("lockstep")) {
                return file;
            }
        }
        throw new AssertionError("no rows in " + database);
    }

    static void flipByte(Path file) throws IOException {
        try (RandomAccessFile bytes = new RandomAccessFile(file.toFile(), "rw")) {
            bytes.seek(5);
            int old = bytes.read();
            bytes.seek(5);
            bytes.write(old ^ 1);
        }
    }
}
