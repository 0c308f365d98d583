package dev.lockstep.raft.admin.local;

import dev.lockstep.raft.admin.cluster.PeerClient;
import dev.lockstep.raft.admin.doctor.NodeFacts;
import dev.lockstep.raft.backup.ScheduledBackups;
import dev.lockstep.raft.node.HostStatus;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.spi.FileDescriptors;
import dev.lockstep.raft.spi.LogStore;
import dev.lockstep.raft.transport.netty.NettyTransport;
import dev.lockstep.raft.transport.netty.tls.ClientPortTls;
import dev.lockstep.raft.transport.netty.tls.ClientPorts;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Collects this node's facts for the doctor. It writes nothing and sends no Raft message. */
public final class FactsCollector implements AutoCloseable {
    private static final long DISK_TIMEOUT_MILLIS = 1000;

    private final RaftHost host;
    private final ActivityRecorder recorder;
    private final @Nullable ClientPortTls adminTls;
    private final Executor executor;

    private final ThreadPoolExecutor disk = volumeThread("lockstep-admin-disk");
    private final ThreadPoolExecutor backupDisk = volumeThread("lockstep-admin-backup-disk");

    public FactsCollector(
            RaftHost host,
            ActivityRecorder recorder,
            @Nullable ClientPortTls adminTls,
            Executor executor) {
        this.host = host;
        this.recorder = recorder;
        this.adminTls = adminTls;
        this.executor = executor;
    }

    /** A hung volume blocks its thread only. The timeout answers the requests that it drops. */
    private static ThreadPoolExecutor volumeThread(String name) {
        return new ThreadPoolExecutor(
                0,
                1,
                10,
                TimeUnit.SECONDS,
                new ArrayBlockingQueue<>(16),
                new DefaultThreadFactory(name, true),
                new ThreadPoolExecutor.DiscardPolicy());
    }

    private record Disks(
            List<NodeFacts.Volume> volumes,
            List<NodeFacts.Directory> directories,
            @Nullable String error) {}

    /** Returns the facts, without the volumes if they do not respond. */
    public CompletableFuture<NodeFacts> collect() {
        long receivedMillis = System.currentTimeMillis();
        return CompletableFuture.supplyAsync(this::disks, disk)
                .orTimeout(DISK_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS)
                .exceptionally(failure -> new Disks(List.of(), List.of(), describe(failure)))
                .thenCombineAsync(
                        backupDirectory(),
                        (disks, backups) -> facts(receivedMillis, disks, backups),
                        executor);
    }

    /** Returns the directory of this host's scheduled sets, if there is one. */
    private CompletableFuture<List<NodeFacts.Directory>> backupDirectory() {
        ScheduledBackups backups = host.extension(ScheduledBackups.class);
        Path set = backups == null ? null : backups.status().lastGoodSet();
        Path sets = set == null ? null : set.getParent();
        if (sets == null) {
            return CompletableFuture.completedFuture(List.of());
        }
        return CompletableFuture.supplyAsync(() -> List.of(directory(sets)), backupDisk)
                .completeOnTimeout(
                        List.of(new NodeFacts.Directory(sets.toString(), null)),
                        DISK_TIMEOUT_MILLIS,
                        TimeUnit.MILLISECONDS);
    }

    private static NodeFacts.Directory directory(Path path) {
        try {
            String mode = PosixFilePermissions.toString(Files.getPosixFilePermissions(path));
            return new NodeFacts.Directory(path.toString(), mode);
        } catch (IOException | UnsupportedOperationException e) {
            return new NodeFacts.Directory(path.toString(), null);
        }
    }

    private static String describe(Throwable failure) {
        return failure instanceof TimeoutException
                ? "its volumes did not report their free space within a second"
                : "its free space cannot be read: " + PeerClient.describe(failure);
    }

    private NodeFacts facts(long receivedMillis, Disks disks, List<NodeFacts.Directory> backups) {
        OptionalLong limit = FileDescriptors.processLimit();
        HostStatus status = host.status();
        return new NodeFacts(
                receivedMillis,
                System.currentTimeMillis(),
                recorder.syncs(),
                status.oldestUnsynced().toMillis(),
                disks.volumes(),
                disks.error(),
                limit.isPresent()
                        ? new NodeFacts.Descriptors(FileDescriptors.countOpen(), limit.getAsLong())
                        : null,
                certificates(),
                OptionsReport.of(host),
                BackupReporter.report(host),
                Stream.concat(disks.directories().stream(), backups.stream()).toList(),
                status.groupsAtLogLimit().stream().limit(NodeReporter.MAX_LISTED).toList());
    }

    private Disks disks() {
        try {
            List<NodeFacts.Volume> volumes = new ArrayList<>();
            List<NodeFacts.Directory> directories = new ArrayList<>();
            for (LogStore.Volume each : host.volumes()) {
                volumes.add(
                        new NodeFacts.Volume(
                                each.contents(), each.usableBytes(), each.totalBytes()));
                if (each.directory() != null) {
                    directories.add(directory(each.directory()));
                }
            }
            return new Disks(volumes, directories, null);
        } catch (IOException e) {
            throw new CompletionException(e);
        }
    }

    private List<NodeFacts.Certificate> certificates() {
        List<NodeFacts.Certificate> all = new ArrayList<>();
        if (host.transport() instanceof NettyTransport netty) {
            add(all, "transport", netty.certificateChain(), netty.trustedAuthorities());
        }
        ClientPorts.of(host).forEach(tls -> add(all, "client", tls.chain(), tls.trusted()));
        if (adminTls != null) {
            add(all, "admin", adminTls.chain(), adminTls.trusted());
        }
        return all;
    }

    private static void add(
            List<NodeFacts.Certificate> all,
            String port,
            List<X509Certificate> chain,
            List<X509Certificate> trusted) {
        for (X509Certificate each : chain) {
            if (each.equals(chain.get(0)) || !trusted.contains(each)) {
                all.add(describe(port, false, each));
            }
        }
        trusted.stream()
                .filter(each -> chain.indexOf(each) != 0)
                .forEach(each -> all.add(describe(port, true, each)));
    }

    private static NodeFacts.Certificate describe(
            String port, boolean trusted, X509Certificate certificate) {
        return new NodeFacts.Certificate(
                port,
                trusted,
                certificate.getSubjectX500Principal().getName(),
                UUID.nameUUIDFromBytes(certificate.getPublicKey().getEncoded()).toString(),
                certificate.getNotBefore().toInstant().toEpochMilli(),
                certificate.getNotAfter().toInstant().toEpochMilli());
    }

    @Override
    public void close() {
        disk.shutdown();
        backupDisk.shutdown();
    }
}
