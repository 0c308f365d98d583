package dev.lockstep.raft.runtime.loop;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.InputStream;
import java.lang.ref.WeakReference;
import java.lang.reflect.Constructor;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnJre;
import org.junit.jupiter.api.condition.JRE;
import org.junit.jupiter.api.parallel.Isolated;

@Isolated
class JdkCachesTest {
    public record Key(String name) {}

    private static final class Application extends ClassLoader {
        Application() {
            super(null);
        }

        Class<?> define(byte[] bytes) {
            return defineClass(null, bytes, 0, bytes.length);
        }
    }

    @Test
    @EnabledOnJre(JRE.JAVA_17)
    void loaderOfTheLatestComparedRecordIsCollected() throws Exception {
        WeakReference<ClassLoader> loader = compareRecordsInNewLoader();

        JdkCaches.evictRecordTypes();

        for (int i = 0; i < 10 && !loader.refersTo(null); i++) {
            System.gc();
        }
        assertThat(loader.get()).isNull();
    }

    private static WeakReference<ClassLoader> compareRecordsInNewLoader() throws Exception {
        Application loader = new Application();
        try (InputStream bytes = Key.class.getResourceAsStream("JdkCachesTest$Key.class")) {
            Constructor<?> key = loader.define(bytes.readAllBytes()).getConstructor(String.class);
            assertThat(key.newInstance("a").equals(key.newInstance("a"))).isTrue();
        }
        return new WeakReference<>(loader);
    }
}
