package dev.lockstep.consumers;

import dev.lockstep.raft.node.RaftHost;
import java.nio.ByteBuffer;

/** Checks that a consumer project runs in the environment that it is named for. */
final class Environment {
    private Environment() {}

    static void verify(String project) throws ClassNotFoundException {
        if (!Environment.class.desiredAssertionStatus()) {
            throw new IllegalStateException("The checks are assertions. Run with -ea.");
        }
        switch (project) {
            case "spring-boot-3" -> {
                loadedFrom("org.springframework.boot.Banner", "spring-boot-3.5.");
                loadedFrom("io.netty.channel.Channel", "netty-transport-4.1.");
                loadedFrom("io.micrometer.core.instrument.Meter", "micrometer-core-1.15.");
            }
            case "spring-boot-4" -> {
                loadedFrom("org.springframework.boot.Banner", "spring-boot-4.");
                loadedFrom("io.netty.channel.Channel", "netty-transport-4.2.");
            }
            case "grpc" -> {
                loadedFrom("io.grpc.protobuf.ProtoUtils", "grpc-protobuf-");
                loadedFrom("com.google.protobuf.Message", "protobuf-java-3.25.");
            }
            case "protobuf-4" -> loadedFrom("com.google.protobuf.Message", "protobuf-java-4.28.");
            case "slf4j-1.7" -> loadedFrom("org.slf4j.Logger", "slf4j-api-1.7.");
            case "module-path" -> {
                assert Environment.class.getModule().isNamed() : "the application is not a module";
                assert RaftHost.class.getModule().isNamed() : "Lockstep is not a module";
                String path = System.getProperty("jdk.module.path", "");
                assert !path.contains("jspecify") && !path.contains("junit") : path;
            }
            case "runtime-image" -> {
                assert ModuleLayer.boot().findModule("jdk.jfr").isEmpty() : "jdk.jfr is present";
            }
            case "small-direct-memory" -> {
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

    private static boolean canAllocateDirect(int bytes) {
        try {
            return ByteBuffer.allocateDirect(bytes).isDirect();
        } catch (OutOfMemoryError e) {
            return false;
        }
    }
}
