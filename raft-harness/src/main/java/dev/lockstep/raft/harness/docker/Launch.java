package dev.lockstep.raft.harness.docker;

import com.github.dockerjava.api.DockerClient;
import com.github.dockerjava.api.model.HostConfig;
import java.io.IOException;
import java.util.Objects;
import java.util.function.Consumer;
import org.testcontainers.containers.GenericContainer;
import org.testcontainers.containers.startupcheck.StartupCheckStrategy;
import org.testcontainers.utility.DockerImageName;

/** A container that counts as started as soon as its process does, even if that exits at once. */
final class Launch extends GenericContainer<Launch> {
    Launch(String image) {
        super(DockerImageName.parse(image));
        withLabel(Engine.LABEL, "true");
        withStartupCheckStrategy(
                new StartupCheckStrategy() {
                    @Override
                    public boolean waitUntilStartupSuccessful(DockerClient client, String id) {
                        return true; // the inherited method checks only one container per second
                    }

                    @Override
                    public StartupStatus checkStartupState(DockerClient client, String id) {
                        return StartupStatus.SUCCESSFUL;
                    }
                });
    }

    Launch withHostConfig(Consumer<HostConfig> change) {
        return withCreateContainerCmdModifier(
                command -> change.accept(Objects.requireNonNull(command.getHostConfig())));
    }

    @Override
    protected void waitUntilContainerStarted() {
        // The harness asks the application whether it is ready.
    }

    /** Starts the container and returns its ID. */
    String run(String description) throws IOException {
        return Engine.call(
                "start " + description,
                client -> {
                    start();
                    return getContainerId();
                });
    }
}
