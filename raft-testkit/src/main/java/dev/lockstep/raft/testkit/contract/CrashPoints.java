package dev.lockstep.raft.testkit.contract;

import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.lockstep.raft.testkit.contract.OpenStore.Contents;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.FutureTask;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.function.ThrowingConsumer;

/**
 * Records a running store's files at each step, and later reopens the store from every record.
 *
 * <p>A store cannot be stopped between two native writes, so two kinds of crash are derived from
 * consecutive records: an append that is cut short, and a commit that has changed only one of its
 * files.
 */
final class CrashPoints {
    private final DurableStateMachineContract contract;
    private final Path directory;
    private final List<Point> points = new ArrayList<>();
    private final List<Contents> allowed = new ArrayList<>();
    private final Map<DirectoryImage, Contents> recovered = new HashMap<>();
    private final ThrowingConsumer<OpenStore> afterRecovery;
    private @Nullable FutureTask<Boolean> sync;

    private record Point(
            String step, DirectoryImage image, List<Contents> allowed, boolean inCommit) {}

    /** Creates an empty record. {@code afterRecovery} checks that a reopened store still works. */
    CrashPoints(
            DurableStateMachineContract contract,
            Path directory,
            ThrowingConsumer<OpenStore> afterRecovery) {
        this.contract = contract;
        this.directory = directory;
        this.afterRecovery = afterRecovery;
    }

    /** Lets later crashes leave these contents too. */
    void allow(Contents contents) {
        allowed.add(contents);
    }

    void add(String step) {
        add(step, false);
    }

    private void add(String step, boolean inCommit) {
        try {
            points.add(
                    new Point(step, DirectoryImage.of(directory), List.copyOf(allowed), inCommit));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Syncs the store, after which a crash must leave exactly these contents. */
    void sync(OpenStore store, Contents contents) throws IOException {
        allow(contents);
        store.machine.sync();
        add("during sync()");
        allowed.clear();
        allow(contents);
        add("after sync(), which must make all commits durable");
    }

    /**
     * Commits, with a crash wherever the store reads a note.
     *
     * @param syncs whether a concurrent sync comes before each crash, to expose buffered writes
     */
    void commit(OpenStore store, Contents contents, boolean syncs) throws Exception {
        String step = "during commit(), which must store the state and the notes atomically";
        allow(contents);
        try {
            store.commit(
                    contents.notes(),
                    () -> {
                        if (syncs && sync == null) {
                            startSync(store);
                        }
                        add(step, true);
                    });
        } finally {
            if (sync != null) {
                sync.get();
                sync = null;
            }
        }
        add(step, true);
    }

    /** Returns when the sync has ended or waits, possibly for a lock that the commit holds. */
    private void startSync(OpenStore store) {
        sync =
                new FutureTask<>(
                        () -> {
                            store.machine.sync();
                            return true;
                        });
        Thread thread = new Thread(sync, "contract-sync");
        thread.setDaemon(true);
        thread.start();
        // A thread that waits for a native lock counts as runnable.
        for (int millis = 0;
                millis < 1000 && thread.getState() == Thread.State.RUNNABLE;
                millis++) {
            LockSupport.parkNanos(1_000_000);
        }
    }

    /** Reopens the store, which must be closed, after each crash. */
    void verify() {
        DirectoryImage previous = points.get(0).image();
        assertTrue(
                points.stream().anyMatch(point -> !point.image().equals(points.get(0).image())),
                "the store wrote nothing to the directory that machine() received, even in sync()");
        for (Point point : points) {
            check(point, point.image());
            previous.partialAppends(point.image()).forEach(image -> check(point, image));
            if (point.inCommit() && !contract.commitsThroughJournal()) {
                checkFirstFile(previous, point);
            }
            previous = point.image();
        }
    }

    /** The order of a commit's files is unknown, but one of them was complete before the others. */
    private void checkFirstFile(DirectoryImage before, Point point) {
        List<Path> changed = before.changes(point.image());
        AssertionError failure = null;
        for (Path first : changed) {
            try {
                check(point, before.with(first, point.image().items().get(first)));
                return;
            } catch (AssertionError e) {
                failure = e;
            }
        }
        if (failure != null) {
            throw new AssertionError(
                    "commit() does not change "
                            + changed
                            + " atomically: a crash after any one of them breaks the store. If a"
                            + " temporary journal protects them, override commitsThroughJournal()",
                    failure);
        }
    }

    private void check(Point point, DirectoryImage image) {
        Contents known = recovered.get(image);
        if (known != null) {
            assertAllowed(point, known);
            return;
        }
        try {
            image.replace(directory);
            try (OpenStore store = new OpenStore(contract, directory)) {
                Contents found = store.contents();
                assertAllowed(point, found);
                afterRecovery.accept(store);
                recovered.put(image, found);
            }
        } catch (AssertionError e) {
            throw e;
        } catch (Throwable e) {
            throw new AssertionError("the store does not work after a crash " + point.step(), e);
        }
    }

    private static void assertAllowed(Point point, Contents found) {
        assertTrue(
                point.allowed().contains(found),
                () ->
                        "the store has wrong contents after a crash "
                                + point.step()
                                + "\n  found:   "
                                + found
                                + point.allowed().stream()
                                        .distinct()
                                        .map(each -> "\n  allowed: " + each)
                                        .collect(Collectors.joining())
                                + "\n");
    }
}
