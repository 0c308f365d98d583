package dev.lockstep.raft.runtime.checkpoint;

import dev.lockstep.raft.model.Payload;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Links local files into a download that needs the same contents. Reads only files of a wanted
 * size.
 */
final class FileMatcher {
    private final Map<Long, List<Layout.Extent>> wanted = new HashMap<>();
    private final ArrayDeque<Path> candidates = new ArrayDeque<>();
    private final MessageDigest digest = CheckpointFile.newDigest();
    private final ByteBuffer buffer = ByteBuffer.allocate(CheckpointDownload.STEP_BYTES);
    private long offset;

    FileMatcher(Layout layout, Path spare) throws IOException {
        for (Layout.Extent extent : layout.extents()) {
            wanted.computeIfAbsent(extent.file().bytes(), size -> new ArrayList<>()).add(extent);
        }
        FileTrees.walk(spare).stream()
                .filter(path -> Files.isRegularFile(path, LinkOption.NOFOLLOW_LINKS))
                .forEach(candidates::add);
    }

    /** Does a little work, and returns false if none was left. */
    boolean step() {
        Path candidate = candidates.peek();
        if (candidate == null) {
            return false;
        }
        try {
            if (readOn(candidate)) {
                return true;
            }
        } catch (IOException | UnsupportedOperationException e) {
            // A file that cannot be read or linked is downloaded.
        }
        candidates.remove();
        digest.reset();
        offset = 0;
        return true;
    }

    private boolean readOn(Path candidate) throws IOException {
        long size = Files.size(candidate);
        List<Layout.Extent> sameSize = wanted.get(size);
        if (sameSize == null || sameSize.isEmpty()) {
            return false;
        }
        try (FileChannel channel = FileChannel.open(candidate)) {
            FileTrees.readFully(
                    channel,
                    offset,
                    buffer.clear().limit((int) Math.min(buffer.capacity(), size - offset)));
        }
        offset += buffer.limit();
        digest.update(buffer.flip());
        if (offset < size) {
            return true;
        }
        Payload sha256 = Payload.wrap(digest.digest());
        for (Layout.Extent extent : List.copyOf(sameSize)) {
            if (extent.file().sha256().equals(sha256)) {
                Files.createDirectories(extent.path().getParent());
                Files.createLink(extent.path(), candidate);
                sameSize.remove(extent);
            }
        }
        return false;
    }
}
