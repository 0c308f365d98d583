package dev.lockstep.examples.kv;

import dev.lockstep.raft.node.HostExtension;
import dev.lockstep.raft.node.RaftHost;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/**
 * Ends the process after a JVM error has stopped the host. Only a restart clears that fault, and a
 * supervisor restarts only a process that exits.
 *
 * <p>The heap may stay full, and the host then notifies nobody. So one thread polls and tries an
 * orderly stop, and a second halts the process if that hangs. Both start in advance, and reach the
 * halt without allocating.
 */
final class ExitOnJvmError implements HostExtension {
    private static final long POLL_NANOS = Duration.ofMillis(250).toNanos();
    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(5);
    private static final byte[] MESSAGE =
            ("server: exiting after JVM_ERROR, such as a full heap. No acknowledged write is lost."
                            + " Restart the server; if the error recurs, raise -Xmx or lower --maxmemory\n")
                    .getBytes(StandardCharsets.US_ASCII);

    private final Runnable exit;
    private final Runnable halt;
    private final long stopTimeoutNanos;
    private volatile boolean failed;
    private volatile boolean closed;

    ExitOnJvmError(Runnable exit, Runnable halt, Duration stopTimeout) {
        this.exit = exit;
        this.halt = halt;
        stopTimeoutNanos = stopTimeout.toNanos();
    }

    /** Returns an instance that ends this process with the exit code. */
    static ExitOnJvmError withCode(int exitCode) {
        Runtime runtime = Runtime.getRuntime();
        Thread hook = new Thread(() -> {});
        runtime.addShutdownHook(hook); // initializes the JDK's class that halt needs
        runtime.removeShutdownHook(hook);
        return new ExitOnJvmError(
                () -> runtime.exit(exitCode), () -> runtime.halt(exitCode), STOP_TIMEOUT);
    }

    @Override
    public void start(RaftHost host) {
        watch(() -> host.failure().isPresent());
    }

    void watch(BooleanSupplier hasJvmError) {
        Thread poller = new Thread(() -> poll(hasJvmError), "jvm-error-exit");
        Thread halter = new Thread(() -> haltAfterFailure(poller), "jvm-error-halt");
        poller.setDaemon(true);
        halter.setDaemon(true);
        System.err.write(MESSAGE, 0, 0); // links the call while the heap has space
        poller.start();
        halter.start();
    }

    private void poll(BooleanSupplier hasJvmError) {
        try {
            while (!hasJvmError.getAsBoolean()) {
                if (closed) {
                    return;
                }
                LockSupport.parkNanos(POLL_NANOS);
            }
        } catch (VirtualMachineError | LinkageError e) {
            // A process that cannot even check its health cannot serve either.
        }
        failed = true;
        System.err.write(MESSAGE, 0, MESSAGE.length);
        exit.run();
    }

    private void haltAfterFailure(Thread poller) {
        long startNanos = System.nanoTime();
        while (!failed && poller.isAlive()) {
            LockSupport.parkNanos(POLL_NANOS);
            startNanos = System.nanoTime();
        }
        if (failed) {
            while (System.nanoTime() - startNanos < stopTimeoutNanos) {
                LockSupport.parkNanos(POLL_NANOS);
            }
            halt.run();
        }
    }

    @Override
    public void close() {
        closed = true;
    }
}
