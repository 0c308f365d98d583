package dev.lockstep.raft.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.DurableStateMachine;
import dev.lockstep.raft.spi.MeasuredStore;
import dev.lockstep.raft.spi.Note;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.StoreMetrics;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Bean;

@Timeout(60)
class StoreDirectoriesTest {
    private static final String TEMPORARY = "lockstep.temporary=true";

    @TempDir private Path directory;

    /** Stores only the position, which is what ties a store to a log. */
    static final class Store implements DurableStateMachine, MeasuredStore, AutoCloseable {
        final Path file;
        CompletableFuture<Void> stopped = new CompletableFuture<>();
        boolean closedInOrder;

        Store(Path directory) {
            file = directory.resolve("position");
        }

        @Override
        public List<Note> open() throws IOException {
            Files.createDirectories(file.getParent());
            return Files.exists(file)
                    ? List.of(new Note(0, Payload.wrap(Files.readAllBytes(file))))
                    : List.of();
        }

        @Override
        public boolean hasExistingData() {
            return false;
        }

        @Override
        public void commit(List<Note> notes) throws IOException {
            for (Note note : notes) {
                Files.write(file, note.value().toByteArray());
            }
        }

        @Override
        public void sync() {}

        @Override
        public void clear() throws IOException {
            Files.deleteIfExists(file);
        }

        @Override
        public Payload apply(Command command) {
            return Payload.EMPTY;
        }

        @Override
        public Payload query(Payload query) {
            return Payload.EMPTY;
        }

        @Override
        public SnapshotSource snapshot() {
            return out -> {};
        }

        @Override
        public void restore(DataInputStream in) {}

        @Override
        public StoreMetrics liveStoreMetrics() {
            return new StoreMetrics() {
                @Override
                public OptionalLong sizeBytes() {
                    return OptionalLong.of(42);
                }
            };
        }

        @Override
        public void close() {
            closedInOrder = stopped.isDone() && Files.exists(file);
        }
    }

    static class Application {
        @Bean
        Store views(StoreDirectories directories, @Value("${fixed:}") String fixed) {
            return new Store(fixed.isEmpty() ? directories.of("views") : Path.of(fixed));
        }
    }

    private ApplicationContextRunner application(String... properties) {
        return Applications.in(directory.resolve("data"))
                .withUserConfiguration(Application.class)
                .withPropertyValues("lockstep.coordination.enabled=false")
                .withPropertyValues(properties);
    }

    /** Runs the application, writes to its store, and returns the store's directory. */
    private Path write(String... properties) {
        List<Store> stores = new ArrayList<>();
        application(properties)
                .run(
                        context -> {
                            RaftGroup group = context.getBean(RaftHost.class).group("views");
                            group.propose(Payload.of("x")).join();
                            stores.add(context.getBean(Store.class));
                            stores.get(0).stopped = group.stopped();
                        });
        assertThat(stores.get(0).closedInOrder).isTrue();
        return stores.get(0).file.getParent();
    }

    @Test
    void storeIsInTheDataDirectoryAndSurvivesARestart() {
        assertThat(write()).isEqualTo(directory.resolve("data/stores/views"));
        assertThat(write()).isNotEmptyDirectory();
    }

    @Test
    void storeHasMetersWithoutCodeOfTheApplication() {
        SimpleMeterRegistry registry = new SimpleMeterRegistry();
        application()
                .withBean(SimpleMeterRegistry.class, () -> registry)
                .run(
                        context ->
                                assertThat(
                                                registry.get("lockstep.group.store.size.bytes")
                                                        .tag("group", "views")
                                                        .gauge()
                                                        .value())
                                        .isEqualTo(42));
    }

    @Test
    void placeIsConfigurable() {
        Path other = directory.resolve("other");
        assertThat(write("lockstep.stores.directory=" + other)).isEqualTo(other.resolve("views"));
        assertThat(write("lockstep.stores.directory=" + other.toUri())).hasParentRaw(other);
    }

    @Test
    void eachTemporaryNodeHasANewStoreThatIsDeleted() {
        String configured = "lockstep.stores.directory=" + directory.resolve("other");
        assertThat(write(TEMPORARY, configured))
                .doesNotExist()
                .isNotEqualTo(write(TEMPORARY, configured));
        assertThat(directory).isEmptyDirectory();
    }

    @Test
    void temporaryNodeAcceptsANewStoreAtAnyPathButNoUsedOne() throws IOException {
        String fixed = "fixed=" + directory.resolve("fixed");
        Path file = write(TEMPORARY, fixed).resolve("position");
        byte[] before = Files.readAllBytes(file);

        application(TEMPORARY, fixed)
                .run(
                        context ->
                                assertThat(context)
                                        .getFailure()
                                        .hasMessageContainingAll(
                                                "lockstep.temporary", "bean 'views'"));
        assertThat(file).hasBinaryContent(before);
    }

    @Test
    void unsuitablePlacesAndNamesAreRefused() {
        for (Object place : List.of("", "classpath:stores", directory, directory.resolve("data"))) {
            application("lockstep.stores.directory=" + place)
                    .run(
                            context ->
                                    assertThat(context)
                                            .getFailure()
                                            .hasMessageContaining("lockstep.stores.directory"));
        }
        application()
                .run(
                        context -> {
                            for (String name : List.of("", ".", "..", "a/b")) {
                                assertThatIllegalArgumentException()
                                        .isThrownBy(
                                                () ->
                                                        context.getBean(StoreDirectories.class)
                                                                .of(name));
                            }
                        });
    }
}
