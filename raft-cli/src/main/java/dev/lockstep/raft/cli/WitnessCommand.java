package dev.lockstep.raft.cli;

import dev.lockstep.raft.cli.console.CommandException;
import dev.lockstep.raft.cli.console.Exit;
import dev.lockstep.raft.cli.console.Output;
import dev.lockstep.raft.config.ConfigLoader;
import dev.lockstep.raft.config.HostConfig;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.spi.RaftListener;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Runs a witness in this process. */
@Command(
        name = "witness",
        description = {
            "Runs a witness of all groups until it is stopped.",
            "Reads a host's configuration from the file and from LOCKSTEP_ variables."
        })
final class WitnessCommand implements Callable<Integer> {
    private static final Logger LOG = LoggerFactory.getLogger(WitnessCommand.class);

    @Option(
            names = "--config",
            paramLabel = "FILE",
            description = "A properties file. Variables override it.")
    @Nullable Path file;

    private final Map<String, String> environment;
    private final Output output;

    WitnessCommand(Map<String, String> environment, Output output) {
        this.environment = environment;
        this.output = output;
    }

    @Override
    public Integer call() throws IOException {
        try {
            Fault fault = run(load().witnessBuilder());
            return fault == null ? Exit.OK.code : output.fail(Exit.REFUSED, fault.toString());
        } catch (IllegalArgumentException e) {
            throw new CommandException(Exit.USAGE, String.valueOf(e.getMessage()));
        }
    }

    /** Unknown variables only warn, because the application's environment may be reused. */
    private HostConfig load() {
        ConfigLoader loader = HostConfig.loader();
        try {
            if (file != null) {
                loader.file(file);
            }
        } catch (IOException e) {
            throw new CommandException(Exit.USAGE, CommandException.describe(e));
        }
        return loader.environment(environment, message -> output.warn("ignoring " + message))
                .load();
    }

    /**
     * Runs the host until the JVM shuts down or this thread is interrupted.
     *
     * @return the JVM error that stopped the host, which only a restart clears, or null
     */
    static @Nullable Fault run(RaftHost.Builder builder) throws IOException {
        BlockingQueue<Fault> failures = new ArrayBlockingQueue<>(1);
        builder.listener(
                new RaftListener() {
                    @Override
                    public void halted(GroupId group, Fault fault) {
                        if (fault.code() == Fault.Code.JVM_ERROR) {
                            boolean unusedFirst = failures.offer(fault);
                        }
                    }
                });
        try (RaftHost host = builder.start()) {
            Runtime.getRuntime().addShutdownHook(new Thread(() -> stop(host), "shutdown"));
            LOG.info(
                    "Node {} of cluster {} is running as a witness",
                    host.identity().node(),
                    host.identity().cluster());
            return failures.take();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return null;
        }
    }

    private static void stop(RaftHost host) {
        try {
            host.close();
            LOG.info("Witness {} has stopped", host.identity().node());
        } catch (IOException e) {
            LOG.warn("The witness did not stop cleanly; nothing is lost: {}", e.toString());
        }
    }
}
