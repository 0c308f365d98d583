package dev.lockstep.examples.kv;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.examples.kv.demo.AotCache;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledForJreRange;
import org.junit.jupiter.api.condition.JRE;
import org.junit.jupiter.api.io.TempDir;

class AotCacheTest {
    @Test
    @EnabledForJreRange(max = JRE.JAVA_24)
    void imageGetsNoOptionsBeforeJava25(@TempDir Path directory) throws Exception {
        AotCache.main(new String[] {directory.toString()});

        assertThat(directory.resolve("jvm.options")).isEmptyFile();
        assertThat(Path.of("Dockerfile"))
                .content()
                .contains(AotCache.class.getName(), "@/opt/kv/jvm.options");
    }
}
