package dev.lockstep.raft.admin.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.spi.ILoggingEvent;
import dev.lockstep.raft.runtime.LoggedLines;
import dev.lockstep.raft.transport.netty.platform.Dependencies;
import io.netty.handler.codec.DecoderException;
import java.io.IOException;
import java.io.InputStream;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassTransform;
import java.lang.classfile.MethodModel;
import java.lang.reflect.Constructor;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

class IncompatibleNettyTest {
    @Test
    @Tag("slow")
    void codecThatDoesNotLinkFailsTheStart() throws Exception {
        assertThat(startWithout("noSuchMethod").call()).isPositive();
        assertThatThrownBy(startWithout("containsAny")::call) // as in netty-codec-base 4.2.7
                .isInstanceOf(IOException.class)
                .hasMessageContainingAll("containsAny", "netty-bom");
    }

    @Test
    void onlyALinkageErrorIsLoggedAsAnError() {
        Logger log = LoggerFactory.getLogger(getClass());
        try (LoggedLines lines = new LoggedLines(getClass())) {
            assertThat(Dependencies.logIfIncompatible(log, new DecoderException("bad"))).isFalse();
            Throwable wrapped = new DecoderException(new NoSuchMethodError());
            assertThat(Dependencies.logIfIncompatible(log, wrapped)).isTrue();
            assertThat(lines.all()).map(ILoggingEvent::getLevel).containsExactly(Level.ERROR);
        }
    }

    private static final class Start implements Callable<Integer> {
        @Override
        public Integer call() throws IOException {
            try (HttpServer server =
                    new HttpServer(
                            "n1",
                            path -> null,
                            new AccessPolicy(null, null, List::of, true, List.of()),
                            null,
                            HttpServer.Timeouts.DEFAULT)) {
                return server.listen(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
            }
        }
    }

    /** Loads the server and Netty's codecs again, with one method removed from the headers. */
    @SuppressWarnings("unchecked") // Start is a Callable<Integer> in every class loader
    private static Callable<Integer> startWithout(String method) throws Exception {
        ClassLoader loader =
                new ClassLoader(IncompatibleNettyTest.class.getClassLoader()) {
                    @Override
                    protected Class<?> loadClass(String name, boolean resolve)
                            throws ClassNotFoundException {
                        if (!name.startsWith("io.netty.handler.codec.")
                                && !name.startsWith(HttpServer.class.getPackageName())) {
                            return super.loadClass(name, resolve);
                        }
                        Class<?> loaded = findLoadedClass(name);
                        if (loaded != null) {
                            return loaded;
                        }
                        try (InputStream in =
                                getResourceAsStream(name.replace('.', '/') + ".class")) {
                            byte[] code = in.readAllBytes();
                            if (name.endsWith(".DefaultHeaders")) {
                                code = without(method, code);
                            }
                            return defineClass(name, code, 0, code.length);
                        } catch (IOException e) {
                            throw new ClassNotFoundException(name, e);
                        }
                    }
                };
        Constructor<?> start = loader.loadClass(Start.class.getName()).getDeclaredConstructor();
        start.setAccessible(true);
        return (Callable<Integer>) start.newInstance();
    }

    private static byte[] without(String name, byte[] code) {
        ClassFile files = ClassFile.of();
        return files.transformClass(
                files.parse(code),
                ClassTransform.dropping(
                        element ->
                                element instanceof MethodModel method
                                        && method.methodName().equalsString(name)));
    }
}
