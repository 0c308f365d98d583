package dev.lockstep.raft.jackson;

import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URISyntaxException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.FileVisitOption;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.CodeSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.stream.Stream;
import java.util.zip.CRC32;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Hashes the files that an application's classes come from. Paths, times and order do not count, so
 * equal builds have equal hashes wherever they are installed. This class is thread-safe.
 */
final class CodeFiles {
    private static final Logger LOG = LoggerFactory.getLogger(JsonCodecs.class);

    /**
     * Files are read once per class loader, because a redeployed application reuses their paths.
     */
    private static final Map<@Nullable ClassLoader, Map<Path, Long>> HASHES = new WeakHashMap<>();

    private CodeFiles() {}

    /** Hashes the classes, their jars or top-level packages, and the jars that they can use. */
    static synchronized long hash(Set<Class<?>> classes) {
        Set<Long> hashes = new HashSet<>();
        Set<@Nullable ClassLoader> loaders = new HashSet<>();
        for (Class<?> type : classes) {
            ClassLoader loader = type.getClassLoader();
            Map<Path, Long> known = HASHES.computeIfAbsent(loader, unused -> new HashMap<>());
            if (loaders.add(loader)) {
                libraries(loader)
                        .forEach(
                                jar ->
                                        hashes.add(
                                                known.computeIfAbsent(
                                                        jar, file -> hashFiles(file, 0))));
            }
            CodeSource source = type.getProtectionDomain().getCodeSource();
            Path location = source == null ? null : pathOf(source.getLocation());
            int dot = type.getName().indexOf('.');
            if (location == null) {
                hashes.add(hashClassFile(type));
            } else if (dot > 0 && Files.isDirectory(location)) { // the rest of it may hold data
                hashes.add(
                        known.computeIfAbsent(
                                location.resolve(type.getName().substring(0, dot)),
                                tree -> hashFiles(tree, Integer.MAX_VALUE)));
            } else {
                hashes.add(known.computeIfAbsent(location, file -> hashFiles(file, 1)));
            }
        }
        return hashes.stream().mapToLong(Long::longValue).sum();
    }

    private static List<Path> libraries(@Nullable ClassLoader loader) {
        List<@Nullable Path> paths = new ArrayList<>();
        for (String entry :
                System.getProperty("java.class.path", "").split(File.pathSeparator, -1)) {
            if (new File(entry).isFile()) {
                paths.add(Path.of(entry));
            }
        }
        ModuleLayer.boot()
                .configuration()
                .modules()
                .forEach(
                        module ->
                                module.reference()
                                        .location()
                                        .filter(uri -> "file".equals(uri.getScheme()))
                                        .ifPresent(uri -> paths.add(Path.of(uri))));
        for (ClassLoader each = loader; each != null; each = each.getParent()) {
            if (each instanceof URLClassLoader listing) {
                Stream.of(listing.getURLs()).forEach(url -> paths.add(pathOf(url)));
            }
        }
        return paths.stream().filter(path -> path != null && Files.isRegularFile(path)).toList();
    }

    private static @Nullable Path pathOf(@Nullable URL url) {
        try {
            return url != null && url.getProtocol().equals("file") ? Path.of(url.toURI()) : null;
        } catch (URISyntaxException | IllegalArgumentException notLocal) {
            return null;
        }
    }

    /** Hashes a file, or the class files in a directory. */
    private static long hashFiles(Path root, int depth) {
        try (Stream<Path> files = Files.walk(root, depth, FileVisitOption.FOLLOW_LINKS)) {
            long hash = 0;
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                if (file.equals(root) && file.toString().matches("(?i).*\\.(jar|war|zip)")) {
                    try (ZipFile jar = new ZipFile(file.toFile())) {
                        hash += jar.stream().mapToLong(ZipEntry::getCrc).sum();
                    }
                } else if (file.equals(root) || file.toString().endsWith(".class")) {
                    hash += checksum(Files.readAllBytes(file));
                }
            }
            return hash;
        } catch (IOException | UncheckedIOException e) {
            return unreadable(root, e);
        }
    }

    private static long hashClassFile(Class<?> type) {
        try (InputStream in =
                type.getResourceAsStream("/" + type.getName().replace('.', '/') + ".class")) {
            return in == null ? 0 : checksum(in.readAllBytes());
        } catch (IOException e) {
            return unreadable(type, e);
        }
    }

    private static long checksum(byte[] bytes) {
        CRC32 crc = new CRC32();
        crc.update(bytes);
        return crc.getValue();
    }

    private static long unreadable(Object source, Exception cause) {
        LOG.warn(
                "Could not read {}. If a deploy changes only that, commands with newly accepted values are not held back: {}",
                source,
                cause.toString());
        return 0;
    }
}
