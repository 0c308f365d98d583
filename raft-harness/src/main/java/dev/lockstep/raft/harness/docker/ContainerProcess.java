package dev.lockstep.raft.harness.docker;

import com.github.dockerjava.api.DockerClient;
import com.github.dockerjava.api.async.ResultCallback;
import com.github.dockerjava.api.command.SyncDockerCmd;
import com.github.dockerjava.api.model.Frame;
import com.github.dockerjava.api.model.WaitResponse;
import java.io.Closeable;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Function;
import org.slf4j.LoggerFactory;

/** A started container's process: its output, its signals and its exit. */
final class ContainerProcess implements Closeable {
    private static final int TIMEOUT_SECONDS = 60;

    private final String id;
    private final String description;
    private final CompletableFuture<Integer> exit = new CompletableFuture<>();
    private final CompletableFuture<Boolean> outputEnd = new CompletableFuture<>();

    private ContainerProcess(String id, String description) {
        this.id = id;
        this.description = description;
    }

    static ContainerProcess start(Launch launch, String description, Consumer<byte[]> output)
            throws IOException {
        ContainerProcess process = new ContainerProcess(launch.run(description), description);
        process.watchExit();
        process.watchOutput(output);
        return process;
    }

    private void watchExit() throws IOException {
        var callback =
                new ResultCallback.Adapter<WaitResponse>() {
                    @Override
                    public void onNext(WaitResponse response) {
                        exit.complete(response.getStatusCode());
                    }

                    @Override
                    public void onError(Throwable failure) {
                        exit.completeExceptionally(failure);
                    }
                };
        Engine.call("watch " + description, client -> client.waitContainerCmd(id).exec(callback));
    }

    private void watchOutput(Consumer<byte[]> output) throws IOException {
        var callback =
                new ResultCallback.Adapter<Frame>() {
                    @Override
                    public void onNext(Frame frame) {
                        output.accept(frame.getPayload());
                    }

                    @Override
                    public void onError(Throwable failure) {
                        LoggerFactory.getLogger(ContainerProcess.class)
                                .warn(
                                        "The log of {} is incomplete: {}",
                                        description,
                                        failure.toString());
                        onComplete();
                    }

                    @Override
                    public void onComplete() {
                        outputEnd.complete(true);
                        super.onComplete();
                    }
                };
        Engine.call(
                "read the output of " + description,
                client ->
                        client.logContainerCmd(id)
                                .withStdOut(true)
                                .withStdErr(true)
                                .withFollowStream(true)
                                .exec(callback));
    }

    String id() {
        return id;
    }

    boolean isAlive() {
        return !exit.isDone();
    }

    /** Returns the exit status of a process that is not alive. */
    String exitStatus() {
        return exit.handle(
                        (status, failure) ->
                                failure == null ? status.toString() : "unknown (" + failure + ")")
                .join();
    }

    /** Sends a signal, and waits for the exit and the last output. */
    void terminate(String signal) throws IOException, InterruptedException {
        send("send " + signal + " to", client -> client.killContainerCmd(id).withSignal(signal));
        if (!completes(exit, TIMEOUT_SECONDS)) {
            throw new IOException(
                    description + " did not exit within " + TIMEOUT_SECONDS + " s of " + signal);
        }
        completes(outputEnd, 2);
    }

    void setPaused(boolean paused) throws IOException, InterruptedException {
        send(
                paused ? "pause" : "resume",
                client -> paused ? client.pauseContainerCmd(id) : client.unpauseContainerCmd(id));
    }

    /** Returns whether the process has exited, allowing for the delay of the engine's notice. */
    boolean hasJustExited() throws IOException, InterruptedException {
        return completes(exit, 10);
    }

    private void send(String action, Function<DockerClient, SyncDockerCmd<?>> command)
            throws IOException, InterruptedException {
        try {
            if (isAlive()) {
                Engine.call(action + " " + description, client -> command.apply(client).exec());
            }
        } catch (IOException e) {
            if (!hasJustExited()) {
                throw e;
            }
        }
    }

    private boolean completes(Future<?> event, int seconds)
            throws IOException, InterruptedException {
        try {
            event.get(seconds, TimeUnit.SECONDS);
            return true;
        } catch (TimeoutException e) {
            return false;
        } catch (ExecutionException e) {
            throw new IOException("lost contact with " + description + ": " + e.getCause(), e);
        }
    }

    /** Kills and removes the container. */
    @Override
    public void close() throws IOException {
        Engine.remove(
                description,
                client -> client.removeContainerCmd(id).withForce(true).withRemoveVolumes(true));
    }
}
