package dev.lockstep.examples.kv;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.io.StringReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Properties;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Checks the systemd unit and its configuration file. */
class SystemdUnitTest {
    private static final Path UNIT = Path.of("../../deploy/systemd/lockstep-kv.service");
    private static final Path ANALYZE = Path.of("/usr/bin/systemd-analyze");

    @Test
    @EnabledOnOs(OS.LINUX)
    void systemdAcceptsEverySetting(@TempDir Path directory) throws Exception {
        assumeTrue(Files.isExecutable(ANALYZE), "systemd is not installed");
        Path copy = Files.copy(UNIT, directory.resolve(UNIT.getFileName()));
        assertThat(verify(copy)).doesNotContain("lockstep-kv");

        Files.writeString(copy, Files.readString(UNIT).replace("ProtectHome", "ProtectHom"));
        assertThat(verify(copy)).contains("lockstep-kv", "ProtectHom");
    }

    /** Returns the warnings: an unknown setting does not change the exit code. */
    private static String verify(Path unit) throws IOException, InterruptedException {
        Process process =
                new ProcessBuilder(ANALYZE.toString(), "verify", "--man=no", unit.toString())
                        .redirectErrorStream(true)
                        .start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        return process.waitFor() == 0 ? output : unit + " was rejected: " + output;
    }

    @Test
    void serverWritesOnlyWhereTheUnitAllows() throws IOException {
        Properties unit = load(UNIT);
        Properties config = load(UNIT.resolveSibling("kv.properties"));
        assertThat(unit.getProperty("ExecStart"))
                .endsWith(Server.class.getName() + " --config /etc/lockstep-kv/kv.properties");
        assertThat(config.getProperty("data"))
                .startsWith("/var/lib/" + unit.getProperty("StateDirectory") + "/");
        assertThat("-" + config.getProperty("backup.directory"))
                .startsWith(unit.getProperty("ReadWritePaths") + "/");
    }

    @Test
    void portsBeyondLoopbackHaveTlsAndCredentials() throws IOException {
        assertThat(load(UNIT.resolveSibling("kv.properties")))
                .containsKeys("tls.certificate", "admin.tls.certificate", "admin.token-file")
                .doesNotContainKeys("bind", "transport.plaintext", "admin.plaintext");
    }

    private static Properties load(Path file) throws IOException {
        Properties properties = new Properties();
        properties.load(new StringReader(Files.readString(file)));
        return properties;
    }
}
