package dev.lockstep.examples.kv;

import dev.lockstep.raft.config.HostConfig;
import java.util.List;
import java.util.stream.Stream;
import picocli.CommandLine.Model.OptionSpec;

/** A command-line option that stands for a key of {@link HostConfig}. */
record HostFlag(String name, String key, String label, String description) {
    static final List<HostFlag> REQUIRED =
            List.of(
                    new HostFlag("--cluster", "cluster", "NAME", "The cluster's name. Required."),
                    new HostFlag("--node", "node", "NAME", "This node's name. Required."),
                    new HostFlag(
                            "--peers",
                            "peers",
                            "NODE=HOST:PORT,...",
                            "The nodes' addresses, including this one's. Required."),
                    new HostFlag(
                            "--data",
                            "storage.directory",
                            "DIR",
                            "The data directory, created if missing. Required."));

    private static final List<HostFlag> OPTIONAL =
            List.of(
                    new HostFlag(
                            "--founders",
                            "founders",
                            "NODE,...",
                            "The initial voters of a new cluster (all peers, or none with --join)."),
                    new HostFlag(
                            "--join",
                            "join",
                            "",
                            "Ask to become a voter if this node is empty and the cluster exists."),
                    new HostFlag(
                            "--zone",
                            "zone",
                            "NAME",
                            "This node's availability zone or rack (none)."),
                    new HostFlag(
                            "--witnesses",
                            "witnesses",
                            "NODE,...",
                            "The peers that vote but store no data and have no Redis port."),
                    new HostFlag(
                            "--listed-peers-only",
                            "transport.listed-peers-only",
                            "",
                            "Refuse nodes that are not in --peers."),
                    new HostFlag(
                            "--election-timeout",
                            "election-timeout",
                            "TIME",
                            "Time without a leader before an election: 2s, or milliseconds (1000)."),
                    new HostFlag(
                            "--segment-bytes",
                            "storage.segment-bytes",
                            "SIZE",
                            "The size of a log file (64MiB)."),
                    new HostFlag(
                            "--snapshot-bytes",
                            "snapshot-bytes",
                            "SIZE",
                            "Log bytes applied between snapshots (auto)."),
                    new HostFlag(
                            "--snapshot-bytes-per-second",
                            "storage.snapshot-bytes-per-second",
                            "SIZE",
                            "Rate limit for writing and fetching snapshots (0: none)."),
                    new HostFlag(
                            "--kept-log-bytes",
                            "kept-log-bytes",
                            "SIZE",
                            "Log bytes kept before the latest snapshot (16MiB)."),
                    new HostFlag(
                            "--cache-bytes",
                            "cache-bytes",
                            "SIZE",
                            "Log bytes cached in memory (16MiB)."),
                    new HostFlag(
                            "--memory-bytes",
                            "memory-bytes",
                            "SIZE",
                            "Memory for requests, replies and the log (auto: a quarter of the heap)."),
                    new HostFlag(
                            "--tls-certificate",
                            "tls.certificate",
                            "FILE",
                            "This node's certificate chain in PEM. Enables TLS between nodes."),
                    new HostFlag("--tls-key", "tls.key", "FILE", "Its private key in PEM."),
                    new HostFlag(
                            "--tls-trusted",
                            "tls.trusted",
                            "FILE",
                            "The trusted CA certificates in PEM."),
                    new HostFlag(
                            "--plaintext",
                            "transport.plaintext",
                            "",
                            "Run without TLS on a trusted network. Not needed on loopback."));

    static final List<HostFlag> ALL = Stream.concat(REQUIRED.stream(), OPTIONAL.stream()).toList();

    OptionSpec toOption() {
        OptionSpec.Builder option = OptionSpec.builder(name).description(description);
        if (label.isEmpty()) {
            return option.type(boolean.class).build();
        }
        return option.paramLabel(label)
                .type(key.equals("peers") || key.equals("founders") ? String[].class : String.class)
                .build();
    }

    /** Converts the forms that the server accepts but the loader would refuse as ambiguous. */
    String convert(String value) {
        return switch (label) {
            case "TIME" -> value.matches("[+-]?\\d+") ? value + "ms" : value;
            case "" -> value.isEmpty() ? "false" : value;
            default -> value;
        };
    }
}
