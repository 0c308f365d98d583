package dev.lockstep.raft.testkit.contract;

import dev.lockstep.raft.model.Payload;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The contents of a directory at one moment, as a killed process would leave them. */
record DirectoryImage(Map<Path, Item> items) {
    private static final int MAX_ATTEMPTS = 1000;

    sealed interface Item {}

    record Folder() implements Item {}

    record Link(Path target) implements Item {}

    /** A regular file. Its key tells an append from a replacement, where the platform has keys. */
    record Data(Payload bytes, @Nullable Object key) implements Item {}

    /** Reads until two passes agree, because a store may write in the background. */
    static DirectoryImage of(Path root) throws IOException {
        Map<Path, Item> previous = null;
        for (int i = 0; i < MAX_ATTEMPTS; i++) {
            Map<Path, Item> items = new TreeMap<>();
            try {
                read(root, items);
                if (items.equals(previous)) {
                    return new DirectoryImage(items);
                }
                previous = items;
            } catch (NoSuchFileException e) {
                previous = null;
            }
        }
        throw new IOException(root + " is missing or keeps changing, so it cannot be copied");
    }

    private static void read(Path path, Map<Path, Item> items) throws IOException {
        BasicFileAttributes file =
                Files.readAttributes(path, BasicFileAttributes.class, LinkOption.NOFOLLOW_LINKS);
        if (file.isSymbolicLink()) {
            items.put(path, new Link(Files.readSymbolicLink(path)));
        } else if (file.isDirectory()) {
            items.put(path, new Folder());
            try (Stream<Path> children = Files.list(path)) {
                for (Path child : children.toList()) {
                    read(child, items);
                }
            }
        } else { // Windows refuses to open a lock file, which is usually empty
            Payload bytes =
                    file.size() == 0 ? Payload.EMPTY : Payload.wrap(Files.readAllBytes(path));
            items.put(path, new Data(bytes, file.fileKey()));
        }
    }

    /** Puts the files back at their original paths, which a store may have recorded. */
    void replace(Path root) throws IOException {
        delete(root);
        for (Map.Entry<Path, Item> each : items.entrySet()) {
            Path path = each.getKey();
            Files.createDirectories(
                    each.getValue() instanceof Folder
                            ? path
                            : Objects.requireNonNull(path.getParent()));
            if (each.getValue() instanceof Data data) {
                Files.write(path, data.bytes().toByteArray());
            } else if (each.getValue() instanceof Link link) {
                Files.createSymbolicLink(path, link.target());
            }
        }
    }

    static void delete(Path root) throws IOException {
        try (Stream<Path> paths = Files.walk(root)) {
            for (Path path : paths.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(path);
            }
        }
    }

    /** Returns the paths that a later image has created, changed or deleted. */
    List<Path> changes(DirectoryImage later) {
        return Stream.concat(items.keySet().stream(), later.items.keySet().stream())
                .distinct()
                .filter(path -> !Objects.equals(items.get(path), later.items.get(path)))
                .toList();
    }

    /** Returns this image with one item replaced, or removed if it is null. */
    DirectoryImage with(Path path, @Nullable Item item) {
        Map<Path, Item> changed = new TreeMap<>(items);
        changed.compute(path, (same, old) -> item);
        return new DirectoryImage(changed);
    }

    /** If a later image only appends to one file, returns images with parts of that append. */
    List<DirectoryImage> partialAppends(DirectoryImage later) {
        List<Path> changed = changes(later);
        if (changed.size() == 1
                && items.get(changed.get(0)) instanceof Data before
                && later.items.get(changed.get(0)) instanceof Data after
                && before.key() != null
                && before.key().equals(after.key())) {
            byte[] bytes = after.bytes().toByteArray();
            int start = before.bytes().size();
            if (start < bytes.length && prefix(bytes, start).equals(before.bytes())) {
                return Stream.of((start + bytes.length) / 2, bytes.length - 1)
                        .map(end -> with(changed.get(0), new Data(prefix(bytes, end), null)))
                        .toList();
            }
        }
        return List.of();
    }

    private static Payload prefix(byte[] bytes, int length) {
        return Payload.wrap(Arrays.copyOf(bytes, length));
    }
}
