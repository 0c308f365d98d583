package dev.lockstep.raft.harness.docker;

import dev.lockstep.raft.harness.cluster.Version;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The application's images, and how to run them. */
record ImageSettings(
        String current,
        @Nullable String previous,
        String dataDirectory,
        Map<String, String> environment,
        boolean clockFaults) {
    String image(Version version) {
        return version == Version.CURRENT
                ? current
                : Objects.requireNonNull(previous, "no previous image is set");
    }
}
