package dev.lockstep.raft.testkit.contract;

import dev.lockstep.raft.spi.LogStore;
import dev.lockstep.raft.spi.Storage;
import dev.lockstep.raft.storage.FileStorage;
import dev.lockstep.raft.storage.disk.Disk;
import dev.lockstep.raft.testkit.engine.VirtualTime;
import dev.lockstep.raft.testkit.engine.disk.SimulatedDisk;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.Tag;

/** Runs FileStorage on a simulated disk, which supports both durability hooks. */
@Tag("slow")
class PowerLossContractTest extends StorageContract {
    private final VirtualTime time = new VirtualTime(1);
    private final Random random = new Random(1);
    private final Map<Path, SimulatedDisk> disks = new HashMap<>();
    private final Map<SimulatedDisk, Disk> mounts = new HashMap<>();

    @Override
    protected Storage storage(Path directory) {
        SimulatedDisk disk =
                disks.computeIfAbsent(directory, unused -> new SimulatedDisk(time, "disk"));
        Disk mount = mounts.computeIfAbsent(disk, SimulatedDisk::mount);
        return FileStorage.on(Intercept.around(Disk.class, mount, this::onDisk), random)
                .withSegmentBytes(64 << 10);
    }

    /** A simulated disk is not thread-safe. */
    synchronized Object onDisk(String method, Object[] args, Callable<Object> proceed)
            throws Exception {
        Object result = proceed.call();
        return result instanceof Disk.File file
                ? Intercept.around(Disk.File.class, file, this::onDisk)
                : result;
    }

    @Override
    protected void crash(LogStore store) {
        disks.values().forEach(SimulatedDisk::losePower);
        mounts.clear();
    }

    @Override
    protected void failNextSync(LogStore store) {
        disks.values().forEach(disk -> disk.faults().failNextSync());
    }
}
