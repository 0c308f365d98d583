package dev.lockstep.raft.harness.memory;

import dev.lockstep.raft.model.Entry;
import dev.lockstep.raft.spi.LogStore;
import dev.lockstep.raft.spi.ReplicaWrite;
import dev.lockstep.raft.spi.Storage;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;

/** Delays each sync of a log by the time that a slow disk needs for the appended bytes. */
final class SlowDisk implements InvocationHandler {
    private static final long BYTES_PER_MILLI = 4 << 10;

    private final LogStore log;
    private final BooleanSupplier slow;
    private final AtomicLong unsyncedBytes = new AtomicLong();

    private SlowDisk(LogStore log, BooleanSupplier slow) {
        this.log = log;
        this.slow = slow;
    }

    static Storage around(Storage storage, BooleanSupplier slow) {
        return (cluster, node) ->
                (LogStore)
                        Proxy.newProxyInstance(
                                LogStore.class.getClassLoader(),
                                new Class<?>[] {LogStore.class},
                                new SlowDisk(storage.open(cluster, node), slow));
    }

    @Override
    public Object invoke(Object proxy, Method method, Object[] arguments) throws Throwable {
        if (method.getName().equals("append") && arguments[0] instanceof ReplicaWrite write) {
            unsyncedBytes.addAndGet(write.entries().stream().mapToLong(Entry::weightBytes).sum());
        } else if (method.getName().equals("sync")) {
            long bytes = unsyncedBytes.getAndSet(0);
            if (slow.getAsBoolean()) {
                Thread.sleep(20 + bytes / BYTES_PER_MILLI);
            }
        }
        try {
            return method.invoke(log, arguments);
        } catch (InvocationTargetException e) {
            throw e.getCause();
        }
    }
}
