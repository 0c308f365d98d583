package dev.lockstep.raft.testkit.host;

import dev.lockstep.raft.message.FetchSnapshot;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.spi.Envelope;
import dev.lockstep.raft.spi.FileSnapshot;
import dev.lockstep.raft.testkit.engine.SimulatedProcess;
import dev.lockstep.raft.testkit.engine.VirtualTime;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Set;

/**
 * The temporary files of a run whose state machines have checkpoints. They are real, so they
 * survive every simulated crash.
 *
 * <p>Every checkpoint has a file that never changes, which a receiver can reuse. A download records
 * its progress only every 4 MiB, and random crashes almost never hit one. In some runs the
 * checkpoints are therefore padded beyond that size until a receiver has been killed there.
 */
public final class CheckpointFiles implements AutoCloseable {
    private static final String CONSTANT = "constant";
    private static final String PADDING = "padding";
    private static final int PADDING_BYTES = 4 << 20;
    private static final long RESTART_NANOS = 100_000_000;

    private final SimulatedCluster cluster;
    private final VirtualTime time;
    private final Path root;
    private final Set<SimulatedProcess> fetching = new HashSet<>();
    private long paddedUntilNanos;

    /**
     * @param paddedUntilNanos the time until which a receiver may be killed, or 0
     */
    CheckpointFiles(SimulatedCluster cluster, long paddedUntilNanos) {
        this.cluster = cluster;
        this.time = cluster.time();
        this.paddedUntilNanos = paddedUntilNanos;
        try {
            root = Files.createTempDirectory("lockstep-simulation-");
            Files.writeString(root.resolve(CONSTANT), CONSTANT);
            Files.write(root.resolve(PADDING), new byte[isPadded() ? PADDING_BYTES : 0]);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private boolean isPadded() {
        return time.now() < paddedUntilNanos;
    }

    Path directoryOf(NodeId node) {
        return root.resolve(node.value());
    }

    void addSharedFiles(Path checkpoint) throws IOException {
        Files.createLink(checkpoint.resolve(CONSTANT), root.resolve(CONSTANT));
        if (isPadded()) {
            Files.createLink(checkpoint.resolve(PADDING), root.resolve(PADDING));
        }
    }

    void installed(Path checkpoint) throws IOException {
        time.sometimes().hit("checkpoint installed");
        if (Files.isSameFile(checkpoint.resolve(CONSTANT), root.resolve(CONSTANT))) {
            time.sometimes().hit("checkpoint: file reused");
        }
    }

    /** Observes a message that is being sent. */
    public void sent(Envelope envelope) {
        if (envelope.message() instanceof FetchSnapshot fetch) {
            for (SimulatedMachine machine : cluster.machines()) {
                if (machine.node().equals(envelope.from().node())) {
                    fetches(machine, fetch.offset());
                }
            }
        }
    }

    private void fetches(SimulatedMachine machine, long offset) {
        if (fetching.add(machine.process()) && offset > 0) {
            time.sometimes().hit("checkpoint: download resumed after a restart");
        }
        if (offset > PADDING_BYTES && isPadded()) {
            paddedUntilNanos = 0;
            time.after(0, "kill", machine::kill);
            time.after(RESTART_NANOS, "boot", machine::boot);
        }
    }

    void wipe(NodeId node) {
        FileSnapshot.ofOwn(directoryOf(node)).close();
    }

    @Override
    public void close() {
        FileSnapshot.ofOwn(root).close();
    }
}
