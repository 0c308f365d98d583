package dev.lockstep.raft.admin.local;

import dev.lockstep.raft.admin.doctor.NodeFacts;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.spi.FileDescriptors;
import dev.lockstep.raft.spi.PortCertificates;
import java.io.IOException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.UUID;

/** Collects this node's facts for another node's doctor. It writes nothing. */
public final class FactsCollector {
    private FactsCollector() {}

    /** Returns the facts, without the volumes if they do not respond. */
    public static NodeFacts collect(RaftHost host) {
        long receivedMillis = System.currentTimeMillis();
        List<NodeFacts.Volume> volumes = new ArrayList<>();
        String volumesError = null;
        try {
            host.volumes()
                    .forEach(
                            each ->
                                    volumes.add(
                                            new NodeFacts.Volume(
                                                    each.contents(),
                                                    each.usableBytes(),
                                                    each.totalBytes())));
        } catch (IOException e) {
            volumesError = "its free space cannot be read: " + e.getMessage();
        }
        List<NodeFacts.Certificate> certificates = new ArrayList<>();
        for (PortCertificates port : host.certificates()) {
            port.own().forEach(each -> certificates.add(describe(port.port(), false, each)));
            port.authorities().forEach(each -> certificates.add(describe(port.port(), true, each)));
        }
        OptionalLong limit = FileDescriptors.processLimit();
        return new NodeFacts(
                receivedMillis,
                System.currentTimeMillis(),
                OptionsReport.of(host),
                BackupReporter.report(host),
                host.status().oldestUnsynced().toMillis(),
                volumes,
                volumesError,
                limit.isPresent()
                        ? new NodeFacts.Descriptors(FileDescriptors.countOpen(), limit.getAsLong())
                        : null,
                certificates,
                BackupReporter.groups(host));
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
}
