package dev.lockstep.compatibility.data;

import dev.lockstep.raft.harness.process.ReservedPort;
import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;

/** The hosts of an application, which perform the steps of a transcript. */
abstract class Deployment implements Closeable {
    /** Has a directory for each host, with Lockstep's data directory under {@code raft}. */
    final Path directory;

    final String cluster;
    private final Map<String, ReservedPort> ports = new HashMap<>();

    Deployment(Path directory, String cluster) {
        this.directory = directory;
        this.cluster = cluster;
    }

    /** Returns the answer to a step, which is empty if the step only acts. */
    abstract String perform(String verb, String arguments) throws Exception;

    abstract void stop() throws IOException;

    /** Performs a step, and returns its answer as one line of ASCII. */
    final String perform(String step) throws Exception {
        String[] words = step.split(" ", 2);
        StringBuilder line = new StringBuilder();
        for (char c : perform(words[0], words.length > 1 ? words[1] : "").toCharArray()) {
            line.append(c < ' ' || c > '~' ? String.format("\\u%04x", (int) c) : c);
        }
        return line.toString();
    }

    /** Replaces most of a long text with its length and hash. */
    static String abbreviate(String text) {
        return text.length() <= 200
                ? text
                : "%.40s...(%d, %08x)".formatted(text, text.length(), text.hashCode());
    }

    /** Returns a free port, and the same one for the same name. */
    final int port(String name) {
        try {
            if (!ports.containsKey(name)) {
                ports.put(name, new ReservedPort());
            }
            return ports.get(name).address().getPort();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    final String address(String name) {
        return "127.0.0.1:" + port(name);
    }

    @Override
    public void close() throws IOException {
        stop();
        for (ReservedPort port : ports.values()) {
            port.close();
        }
    }
}
