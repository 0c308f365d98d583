package dev.lockstep.consumers;

import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaMember;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import java.io.IOException;
import java.util.Set;
import java.util.jar.JarFile;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** Covers the log statements that no scenario reaches, in every published module. */
final class Slf4jApiTest {
    @Test
    void publishedModulesUseOnlyTheApiOfSlf4j17() throws IOException {
        Set<String> available;
        try (JarFile oldest = new JarFile("target/dependency/slf4j-api.jar")) {
            available =
                    new ClassFileImporter()
                            .importJar(oldest).stream()
                                    .flatMap(type -> type.getMembers().stream())
                                    .map(JavaMember::getFullName)
                                    .collect(Collectors.toSet());
        }
        assertThat(available).doesNotContain("org.slf4j.Logger.atInfo()");

        var uses =
                new ClassFileImporter()
                        .importPackages("dev.lockstep.raft").stream()
                                .flatMap(type -> type.getAccessesFromSelf().stream())
                                .filter(
                                        access ->
                                                access.getTargetOwner()
                                                        .getName()
                                                        .startsWith("org.slf4j."))
                                // A switch on Level calls this method, which is inherited from
                                // Enum.
                                .filter(access -> !access.getName().equals("ordinal"))
                                .toList();

        assertThat(uses)
                .isNotEmpty()
                .allMatch(access -> available.contains(access.getTarget().getFullName()));
    }
}
