package dev.lockstep.raft;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import jdk.jfr.Recording;
import jdk.jfr.consumer.RecordedEvent;
import jdk.jfr.consumer.RecordingFile;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;

/** Observes this JVM's writes and fsyncs through the JDK's flight recorder. */
public final class Fsyncs {
    private Fsyncs() {}

    /**
     * Returns what an action did below {@code root}, in order and without repeated writes, such as
     * {@code write a/file}, {@code sync a/file} and {@code sync .} for the root itself.
     */
    public static List<String> during(Path root, ThrowingCallable action) throws Throwable {
        Path dump = Files.createTempFile("fsyncs", ".jfr");
        try (Recording recording = new Recording()) {
            recording.enable("jdk.FileForce").withoutThreshold().withoutStackTrace();
            recording.enable("jdk.FileWrite").withoutThreshold().withoutStackTrace();
            // JDK 25 records a positional write only if reads are enabled too.
            recording.enable("jdk.FileRead").withThreshold(Duration.ofDays(1));
            recording.start();
            action.call();
            recording.stop();
            recording.dump(dump);
            return steps(root, RecordingFile.readAllEvents(dump));
        } finally {
            Files.delete(dump);
        }
    }

    private static List<String> steps(Path root, List<RecordedEvent> events) {
        List<String> steps = new ArrayList<>();
        events.sort(Comparator.comparing(RecordedEvent::getStartTime));
        for (RecordedEvent event : events) {
            String path = event.hasField("path") ? event.getString("path") : null;
            if (path != null && Path.of(path).startsWith(root)) {
                String name = root.relativize(Path.of(path)).toString().replace('\\', '/');
                boolean isSync = event.getEventType().getName().equals("jdk.FileForce");
                String step = (isSync ? "sync " : "write ") + (name.isEmpty() ? "." : name);
                if (isSync || steps.isEmpty() || !steps.get(steps.size() - 1).equals(step)) {
                    steps.add(step);
                }
            }
        }
        return steps;
    }
}
