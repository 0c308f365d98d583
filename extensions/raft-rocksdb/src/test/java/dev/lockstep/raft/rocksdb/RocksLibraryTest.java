package dev.lockstep.raft.rocksdb;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.model.Payload;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RocksLibraryTest {
    public static final class CreatesMachine implements Runnable {
        @Override
        public void run() {
            Object unused =
                    new RocksStateMachine<>(
                            RocksStateMachine.RAW,
                            Path.of("untouched"),
                            RocksMemory.ofBytes(8 << 20)) {
                        @Override
                        protected Payload apply(Payload command, Transaction transaction) {
                            return command;
                        }

                        @Override
                        protected Payload read(Payload query, ReadView view) {
                            return query;
                        }
                    };
        }
    }

    public static final class SetsOption implements Runnable {
        @Override
        public void run() {
            RocksSettings unused = RocksSettings.defaults().withOption("max_open_files", "100");
        }
    }

    /** Loads this module again, without a class that rocksdbjni 8.8 lacks. */
    private static final class OldLibraryLoader extends URLClassLoader {
        OldLibraryLoader() {
            super(
                    new URL[] {sourceOf(RocksMemory.class), sourceOf(RocksLibraryTest.class)},
                    RocksLibraryTest.class.getClassLoader());
        }

        private static URL sourceOf(Class<?> type) {
            return type.getProtectionDomain().getCodeSource().getLocation();
        }

        @Override
        protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
            if (name.equals("org.rocksdb.HyperClockCache")) {
                throw new ClassNotFoundException(name);
            }
            if (!name.startsWith(RocksMemory.class.getPackageName())) {
                return super.loadClass(name, resolve);
            }
            Class<?> loaded = findLoadedClass(name);
            return loaded == null ? findClass(name) : loaded;
        }
    }

    @ParameterizedTest
    @ValueSource(classes = {CreatesMachine.class, SetsOption.class})
    void oldLibraryIsNamedAtEachAttempt(Class<?> use)
            throws IOException, ReflectiveOperationException {
        try (OldLibraryLoader loader = new OldLibraryLoader()) {
            Runnable action =
                    (Runnable) loader.loadClass(use.getName()).getConstructor().newInstance();
            for (int i = 0; i < 2; i++) {
                assertThatThrownBy(action::run)
                        .isInstanceOf(IllegalStateException.class)
                        .hasMessageContaining("org.rocksdb:rocksdbjni")
                        .hasCauseInstanceOf(NoClassDefFoundError.class);
            }
        }
    }
}
