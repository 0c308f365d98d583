package dev.lockstep.raft.transport.netty;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.Payload;
import java.io.File;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs hosts in a class loader of their own, where Netty has not been used yet. */
class ColdStartTest {
    @Test
    @Tag("slow")
    void networkThreadDoesNotInitializeFlightRecorderOrBuffers() throws Exception {
        Map<String, String> threadByClass = new ConcurrentHashMap<>();
        try (var loader =
                new URLClassLoader(classPath(), ClassLoader.getPlatformClassLoader()) {
                    @Override
                    protected Class<?> findClass(String name) throws ClassNotFoundException {
                        Class<?> type = super.findClass(name);
                        if (name.matches(
                                "io\\.netty\\.buffer\\.(\\w+Event\\w*|PoolChunk|Unpooled)")) {
                            threadByClass.put(name, Thread.currentThread().getName());
                        }
                        return type;
                    }
                }) {
            ((Callable<?>)
                            loader.loadClass(Exchange.class.getName())
                                    .getConstructor()
                                    .newInstance())
                    .call();
        }

        assertThat(threadByClass)
                .containsKey("io.netty.buffer.PoolChunk")
                .allSatisfy(
                        (type, thread) ->
                                assertThat(thread).as(type).doesNotStartWith("lockstep-net"));
        assertThat(threadByClass)
                .as("a listener that would keep the class loader")
                .doesNotContainKey("io.netty.buffer.JfrEventRegistration");
        assertThat(System.getProperty("io.netty.jfr.enabled")).isNull();
    }

    private static URL[] classPath() throws IOException {
        List<URL> urls = new ArrayList<>();
        for (String entry : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
            // Unloading a second copy of the native library would break epoll for later tests.
            if (!entry.contains("netty-transport-native-epoll")) {
                urls.add(Path.of(entry).toUri().toURL());
            }
        }
        return urls.toArray(URL[]::new);
    }

    /** Sends one message between two hosts. */
    public static final class Exchange implements Callable<Void> {
        @Override
        public Void call() throws IOException {
            try (TestNet net = new TestNet("n1", "n2")) {
                TestHost n1 = net.start("n1");
                TestHost n2 = net.start("n2");
                n1.awaitEvent("connected n2");
                n1.send("n2", Samples.append("n1", 1, Payload.wrap(new byte[100_000])));
                n2.awaitReceived(1);
            }
            return null;
        }
    }
}
