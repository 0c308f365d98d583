package dev.lockstep.raft.benchmarks.replication;

import java.io.BufferedReader;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Describes the machine and software of a run. */
final class Environment {
    private Environment() {}

    static Map<String, String> describe(Launcher launcher) throws IOException {
        Map<String, String> facts = new LinkedHashMap<>();
        facts.put("time", Instant.now().toString());
        facts.put("cores", Integer.toString(Runtime.getRuntime().availableProcessors()));
        facts.put("cpu", procField("cpuinfo", "model name"));
        facts.put("memory", procField("meminfo", "MemTotal"));
        facts.put("os", System.getProperty("os.name") + " " + System.getProperty("os.version"));
        facts.put("file system", Files.getFileStore(launcher.run()).type());
        facts.put("jdk", Runtime.version().toString());
        facts.put("jvm flags", String.join(" ", launcher.flags()));
        return facts;
    }

    /** Returns the version of the etcd on the PATH, or fails if there is none. */
    static String etcdVersion() throws IOException {
        Process etcd = new ProcessBuilder("etcd", "--version").redirectErrorStream(true).start();
        try (BufferedReader output = etcd.inputReader(StandardCharsets.UTF_8)) {
            return output.lines().findFirst().orElse("unknown").replace("etcd Version: ", "");
        }
    }

    private static String procField(String name, String key) throws IOException {
        Path file = Path.of("/proc", name);
        List<String> lines = Files.exists(file) ? Files.readAllLines(file) : List.of();
        return lines.stream()
                .filter(line -> line.startsWith(key))
                .map(line -> line.substring(line.indexOf(':') + 1).strip())
                .findFirst()
                .orElse("unknown");
    }
}
