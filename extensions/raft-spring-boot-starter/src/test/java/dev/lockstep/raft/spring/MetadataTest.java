package dev.lockstep.raft.spring;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonParser;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class MetadataTest {
    private static final Path ROOT = Path.of("../..");

    @Test
    void metadataMatchesTheManual() throws IOException {
        assertThat(Files.readString(ROOT.resolve(MetadataGenerator.OUTPUT)))
                .withFailMessage(
                        "The IDE metadata is outdated. Run: java extensions/raft-spring-boot-starter/src/test/"
                                + "java/dev/lockstep/raft/spring/MetadataGenerator.java")
                .isEqualToNormalizingNewlines(MetadataGenerator.generate(ROOT));
    }

    @Test
    void metadataListsExactlyTheKeysThatAreRead() throws Exception {
        var loaderKeys = Class.forName("dev.lockstep.raft.config.Keys").getDeclaredField("ALL");
        loaderKeys.setAccessible(true);
        List<String> expected =
                new ArrayList<>(List.of("lockstep.groups", "management.health.lockstep.enabled"));
        ((List<?>) loaderKeys.get(null)).forEach(key -> expected.add("lockstep." + key));
        EnvironmentSettings.STARTER_KEYS.forEach(key -> expected.add("lockstep." + key));

        var metadata = JsonParser.parseString(MetadataGenerator.generate(ROOT)).getAsJsonObject();
        assertThat(metadata.getAsJsonArray("properties"))
                .map(property -> property.getAsJsonObject().get("name").getAsString())
                .containsExactlyInAnyOrderElementsOf(expected.stream().distinct().toList());
    }
}
