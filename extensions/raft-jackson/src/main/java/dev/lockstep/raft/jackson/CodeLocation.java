package dev.lockstep.raft.jackson;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.MalformedURLException;
import java.net.URL;
import java.nio.file.FileVisitOption;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.StringTokenizer;
import java.util.jar.Attributes;
import java.util.jar.JarFile;
import java.util.jar.Manifest;
import java.util.zip.CRC32;
import java.util.zip.CheckedInputStream;
import java.util.zip.ZipException;
import org.jspecify.annotations.Nullable;

/**
 * The contents of one jar or directory of a class path.
 *
 * @param hash covers the names and checksums of its files
 * @param classPath the URLs that its manifest adds to the class path
 * @param problem why it could not be read, or null
 */
record CodeLocation(long hash, List<String> classPath, @Nullable String problem) {
    /**
     * Ends the search of a directory that holds far more than an application, such as "/". The
     * search then takes 0.4 s at start, measured on empty files, and the code counts as different.
     */
    private static final int MAX_FILES = 100_000;

    static CodeLocation read(Path path) {
        return read(path, MAX_FILES);
    }

    static CodeLocation read(Path path, int maxFiles) {
        try {
            if (!Files.isDirectory(path)) {
                return readJar(path);
            }
            Directory directory = new Directory(path, maxFiles);
            Files.walkFileTree(
                    path, Set.of(FileVisitOption.FOLLOW_LINKS), Integer.MAX_VALUE, directory);
            return new CodeLocation(directory.hash, List.of(), null);
        } catch (IOException e) {
            return new CodeLocation(0, List.of(), e.toString());
        }
    }

    /** Reads only the index and the manifest. */
    private static CodeLocation readJar(Path path) throws IOException {
        try (JarFile jar = new JarFile(path.toFile(), false)) {
            long hash =
                    jar.stream()
                            .filter(entry -> !entry.isDirectory())
                            .mapToLong(entry -> hashOf(entry.getName(), entry.getCrc()))
                            .sum();
            return new CodeLocation(hash, classPathOf(jar.getManifest(), path), null);
        } catch (ZipException notAJar) {
            return new CodeLocation(checksum(path), List.of(), null);
        }
    }

    private static List<String> classPathOf(@Nullable Manifest manifest, Path jar)
            throws MalformedURLException {
        String value =
                manifest == null
                        ? null
                        : manifest.getMainAttributes().getValue(Attributes.Name.CLASS_PATH);
        List<String> urls = new ArrayList<>();
        URL base = jar.toUri().toURL();
        for (var entries = new StringTokenizer(value == null ? "" : value);
                entries.hasMoreTokens(); ) {
            @SuppressWarnings("deprecation") // as the JDK does: an entry need not be a valid URI
            URL url = new URL(base, entries.nextToken());
            if (url.getProtocol().equals("file")) { // the JDK ignores others
                urls.add(url.toString());
            }
        }
        return urls;
    }

    /**
     * Hashes an entry. A manifest does not count, because it can hold the paths of one
     * installation.
     */
    private static long hashOf(String name, long checksum) {
        return name.equalsIgnoreCase(JarFile.MANIFEST_NAME)
                ? 0
                : StateDigest.combine(StateDigest.ofText(name), checksum);
    }

    private static long checksum(Path file) throws IOException {
        CRC32 crc = new CRC32();
        try (InputStream in = new CheckedInputStream(Files.newInputStream(file), crc)) {
            in.transferTo(OutputStream.nullOutputStream());
        }
        return crc.getValue();
    }

    /**
     * Hashes all files of a build's output. Any other directory may also hold the data and settings
     * of one host, so only its classes count.
     */
    private static final class Directory extends SimpleFileVisitor<Path> {
        private final Path root;
        private final boolean buildOutput;
        private final int maxFiles;
        private int files;
        long hash;

        Directory(Path root, int maxFiles) {
            this.root = root;
            this.maxFiles = maxFiles;
            this.buildOutput =
                    root.endsWith("classes")
                            || root.endsWith("resources")
                            || root.endsWith("resources/main")
                            || "jrt".equals(root.toUri().getScheme());
        }

        @Override
        public FileVisitResult preVisitDirectory(Path directory, BasicFileAttributes attributes)
                throws IOException {
            count();
            return buildOutput || directory.equals(root) || canBePackage(directory)
                    ? FileVisitResult.CONTINUE
                    : FileVisitResult.SKIP_SUBTREE;
        }

        private static boolean canBePackage(Path directory) {
            String name = String.valueOf(directory.getFileName());
            return name.codePoints().allMatch(Character::isJavaIdentifierPart);
        }

        @Override
        public FileVisitResult visitFile(Path file, BasicFileAttributes attributes)
                throws IOException {
            count();
            if (attributes.isRegularFile() && (buildOutput || file.toString().endsWith(".class"))) {
                hash += hashOf(root.relativize(file).toString().replace('\\', '/'), checksum(file));
            }
            return FileVisitResult.CONTINUE;
        }

        /** Skips deleted data, cycles of links, and the directories of other users. */
        @Override
        public FileVisitResult visitFileFailed(Path file, IOException cause) throws IOException {
            if (file.equals(root)) {
                throw cause;
            }
            count();
            return FileVisitResult.CONTINUE;
        }

        private void count() throws IOException {
            if (++files > maxFiles) {
                throw new IOException("it has more than " + maxFiles + " files");
            }
        }
    }
}
