package dev.lockstep.consumers;

import dev.lockstep.raft.node.RaftHost;
import java.io.File;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.regex.Pattern;

/** Checks that a consumer project runs in the environment that it is named for. */
final class Environment {
    private Environment() {}

    public static void main(String[] args) throws ClassNotFoundException {
        verify(args[0]);
    }

    static void verify(String project) throws ClassNotFoundException {
        if (!Environment.class.desiredAssertionStatus()) {
            throw new IllegalStateException("The checks are assertions. Run with -ea.");
        }
        switch (project) {
            case "spring-boot-3" -> {
                oneLine("spring-boot-", "3.5");
                oneLine("spring-core-", "6.2");
                loadedFrom("io.netty.channel.Channel", "netty-transport-4.1.");
                loadedFrom("io.micrometer.core.instrument.Meter", "micrometer-core-1.15.");
            }
            case "spring-boot-4" -> {
                loadedFrom("org.springframework.boot.Banner", "spring-boot-4.");
                loadedFrom("io.netty.channel.Channel", "netty-transport-4.2.");
                loadedFrom("tools.jackson.databind.ObjectMapper", "jackson-databind-3.");
            }
            case "gradle-tutorial" -> oneLine("netty-", "4.2");
            case "gradle-boot-3" -> {
                verify("spring-boot-3");
                // Native epoll fails to link beside another patch release of Netty's core.
                Package epoll = Class.forName("io.netty.channel.epoll.EpollMode").getPackage();
                oneLine("netty-", epoll.getImplementationVersion().replace(".Final", ""));
                oneLine("micrometer-", "1.15");
            }
            case "gradle-boot-4" -> {
                verify("spring-boot-4");
                oneLine("netty-", "4.2");
                oneLine("micrometer-", "1.18");
            }
            case "old-gson" -> {
                loadedFrom("com.google.gson.Gson", "gson-2.8.9");
                oneLine("netty-", "4.2"); // Maven without a BOM gets the newer line
            }
            case "grpc" -> {
                loadedFrom("io.grpc.protobuf.ProtoUtils", "grpc-protobuf-");
                loadedFrom("com.google.protobuf.Message", "protobuf-java-3.25.");
            }
            case "protobuf-4" -> loadedFrom("com.google.protobuf.Message", "protobuf-java-4.28.");
            case "module-path" -> {
                assert Environment.class.getModule().isNamed() : "the application is not a module";
                assert RaftHost.class.getModule().isNamed() : "Lockstep is not a module";
                String path = System.getProperty("jdk.module.path", "");
                assert !path.contains("jspecify") && !path.contains("junit") : path;
            }
            case "minimal" -> {
                loadedFrom("org.slf4j.Logger", "slf4j-api-1.7.");
                // Maven without a BOM gets the version that Lockstep declares.
                loadedFrom("com.google.protobuf.Message", "protobuf-java-4.");
                assert ModuleLayer.boot().findModule("jdk.jfr").isEmpty() : "jdk.jfr is present";
                assert !canAllocateDirect((10 << 20) + 1) : "the limit is above 10 MiB";
            }
            default -> throw new IllegalArgumentException("Add a check for project " + project);
        }
    }

    private static void loadedFrom(String className, String jarPrefix)
            throws ClassNotFoundException {
        String jar =
                Class.forName(className)
                        .getProtectionDomain()
                        .getCodeSource()
                        .getLocation()
                        .getPath();
        assert jar.startsWith(jarPrefix, jar.lastIndexOf('/') + 1)
                : "expected " + jarPrefix + "*, found " + jar;
    }

    /** Checks that the class path has jars with this prefix, and that all are of one line. */
    private static void oneLine(String jarPrefix, String line) {
        List<String> jars =
                Pattern.compile(File.pathSeparator)
                        .splitAsStream(System.getProperty("java.class.path"))
                        .map(path -> new File(path).getName())
                        .filter(jar -> jar.startsWith(jarPrefix))
                        .toList();
        assert !jars.isEmpty() && jars.stream().allMatch(jar -> jar.contains("-" + line + "."))
                : "expected only " + line + ", found " + jars;
    }

    private static boolean canAllocateDirect(int bytes) {
        try {
            return ByteBuffer.allocateDirect(bytes).isDirect();
        } catch (OutOfMemoryError e) {
            return false;
        }
    }
}
