package dev.lockstep.consumers;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.spring.WithLock;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassModel;
import java.lang.classfile.constantpool.ClassEntry;
import java.lang.classfile.constantpool.MemberRefEntry;
import java.lang.classfile.constantpool.PoolEntry;
import java.net.URI;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Covers the calls of the starter that no scenario reaches. */
class StarterLinksTest {
    private final Map<String, Optional<ClassModel>> models = new HashMap<>();

    @Test
    void everyClassAndMemberThatTheStarterUsesExists() throws Exception {
        URI starter = WithLock.class.getProtectionDomain().getCodeSource().getLocation().toURI();
        List<String> missing = new ArrayList<>();
        try (var jar = FileSystems.newFileSystem(Path.of(starter));
                Stream<Path> files = Files.list(jar.getPath("dev/lockstep/raft/spring"))) {
            List<Path> classes = files.filter(file -> !file.toString().contains("$Boot4")).toList();
            assertThat(classes).isNotEmpty();
            for (Path file : classes) {
                for (PoolEntry entry : ClassFile.of().parse(file).constantPool()) {
                    if (!exists(entry)) {
                        missing.add(file.getFileName() + ": " + entry);
                    }
                }
            }
        }
        assertThat(missing).isEmpty();
    }

    private boolean exists(PoolEntry entry) {
        return switch (entry) {
            case ClassEntry type -> type.asSymbol().isArray() || model(type).isPresent();
            case MemberRefEntry member ->
                    member.owner().asSymbol().isArray()
                            || member.owner().asInternalName().startsWith("java/")
                            || has(member.owner(), member.name() + ":" + member.type());
            default -> true;
        };
    }

    /** Returns whether a type declares or inherits a member. */
    private boolean has(ClassEntry owner, String member) {
        ClassModel type = model(owner).orElse(null);
        if (type == null) {
            return false;
        }
        Stream<String> declared =
                Stream.concat(
                        type.methods().stream().map(m -> m.methodName() + ":" + m.methodType()),
                        type.fields().stream().map(f -> f.fieldName() + ":" + f.fieldType()));
        return declared.anyMatch(member::equals)
                || Stream.concat(type.superclass().stream(), type.interfaces().stream())
                        .anyMatch(parent -> has(parent, member));
    }

    private Optional<ClassModel> model(ClassEntry type) {
        return models.computeIfAbsent(type.asInternalName(), StarterLinksTest::parse);
    }

    private static Optional<ClassModel> parse(String name) {
        try (InputStream in = ClassLoader.getSystemResourceAsStream(name + ".class")) {
            return in == null
                    ? Optional.empty()
                    : Optional.of(ClassFile.of().parse(in.readAllBytes()));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
