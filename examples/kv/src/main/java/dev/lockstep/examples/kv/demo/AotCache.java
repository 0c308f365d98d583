package dev.lockstep.examples.kv.demo;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * Prepares a faster start. Writes {@code jvm.options}, an argument file for {@code java}, to the
 * given directory. The file selects an ahead-of-time cache of a training run.
 */
public final class AotCache {
    /** Permits Netty's native transport. The cache is valid only if training had this flag too. */
    private static final String NATIVE_ACCESS = "--enable-native-access=ALL-UNNAMED";

    private AotCache() {}

    public static void main(String[] args) throws IOException, InterruptedException {
        if (args.length != 1 || !Files.isDirectory(Path.of(args[0]))) {
            System.err.println("Usage: AotCache DIRECTORY (which must exist)");
            System.exit(2);
        }
        Path directory = Path.of(args[0]).toAbsolutePath();
        // The cache needs the jars in this order, and a wildcard's order depends on the file
        // system.
        String classPath = System.getProperty("java.class.path");
        Path cache = directory.resolve("server.aot");
        train(classPath, cache);
        Files.write(
                directory.resolve("jvm.options"),
                List.of(NATIVE_ACCESS, "-cp", quote(classPath), quote("-XX:AOTCache=" + cache)));
    }

    private static String quote(String argument) {
        return '"' + argument.replace("\\", "\\\\").replace("\"", "\\\"") + '"';
    }

    private static void train(String classPath, Path cache)
            throws IOException, InterruptedException {
        Path data = Files.createTempDirectory("kv-training");
        try {
            ProcessBuilder builder =
                    new ProcessBuilder(
                            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                            "-Xmx1g",
                            NATIVE_ACCESS,
                            // Cached machine code could use instructions that only the
                            // build machine has.
                            "-XX:+UnlockDiagnosticVMOptions",
                            "-XX:-AOTAdapterCaching",
                            "-XX:AOTCacheOutput=" + cache,
                            "-Xlog:aot=error",
                            "-cp",
                            classPath,
                            TrainingRun.class.getName(),
                            data.toString());
            // The settings of a real node must not reach the training servers.
            builder.environment().keySet().removeIf(name -> name.startsWith("LOCKSTEP_"));
            int code = builder.inheritIO().start().waitFor();
            if (code != 0 || !Files.exists(cache)) {
                throw new IOException(
                        "the training run failed (exit code " + code + "); see its output above");
            }
        } finally {
            Demo.delete(data);
        }
    }
}
