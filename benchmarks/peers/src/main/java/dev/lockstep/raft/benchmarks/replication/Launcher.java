package dev.lockstep.raft.benchmarks.replication;

import com.google.gson.Gson;
import dev.lockstep.raft.benchmarks.process.ChildJvm;
import dev.lockstep.raft.benchmarks.process.RequestLoop;
import dev.lockstep.raft.benchmarks.replication.adapter.NodeConfig;
import dev.lockstep.raft.benchmarks.replication.adapter.Product;
import dev.lockstep.raft.benchmarks.replication.adapter.StoreMode;
import java.io.File;
import java.io.IOException;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.HdrHistogram.Histogram;

/**
 * Starts nodes, each with the class path of its own system.
 *
 * @param run the directory of this run
 * @param classPaths the directory in which {@code benchmarks/run} lists each peer's libraries
 */
record Launcher(Path run, Path classPaths, List<String> flags) {
    Path newDirectory(String name) throws IOException {
        return Files.createTempDirectory(Files.createDirectories(run.resolve("logs")), name + "-");
    }

    ChildJvm start(Product product, Path home, NodeConfig config) throws IOException {
        List<String> all = new ArrayList<>(flags);
        // A killed process leaves its unpacked native libraries behind.
        all.add("-Djava.io.tmpdir=" + Files.createDirectories(home.resolve(NodeConfig.DATA)));
        String json = new Gson().toJson(config);
        StoreMode store = config.store();
        Map<String, String> environment =
                store != null && store.isSlow()
                        ? Map.of("LD_PRELOAD", slowReads().toString())
                        : Map.of();
        return new ChildJvm(
                home, environment, all, classPath(product), Worker.class, product.toString(), json);
    }

    /** Returns the library that {@code benchmarks/run} builds from {@code slow-reads.c}. */
    Path slowReads() {
        return classPaths.resolve("slow-reads.so").toAbsolutePath();
    }

    /** Returns whether a commit has been built, and has no class of this name. */
    boolean lacksClass(Product release, String name) {
        String file = name.replace('.', '/') + ".class";
        try {
            return Stream.of(classPath(release).split(File.pathSeparator, -1))
                    .noneMatch(entry -> Files.exists(Path.of(entry, file)));
        } catch (IOException e) {
            return false; // starting a node reports it
        }
    }

    private String classPath(Product product) throws IOException {
        if (product.equals(Product.LOCKSTEP)) {
            return ChildJvm.ownClassPath();
        }
        Path libraries = classPaths.resolve(product.toString());
        if (!Files.exists(libraries)) {
            throw new IOException(
                    "the class path of "
                            + product
                            + " is missing; benchmarks/run creates it for each peer, and for a"
                            + " commit that is in this repository");
        }
        return String.join(
                File.pathSeparator,
                location(Worker.class),
                location(RequestLoop.class),
                location(Gson.class),
                location(Histogram.class),
                Files.readString(libraries).strip());
    }

    private static String location(Class<?> type) throws IOException {
        try {
            return Path.of(type.getProtectionDomain().getCodeSource().getLocation().toURI())
                    .toString();
        } catch (URISyntaxException e) {
            throw new IOException("cannot locate " + type, e);
        }
    }
}
