package dev.lockstep.raft.admin.doctor;

import dev.lockstep.raft.admin.api.OptionsInfo;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Checks one node's disk speed, free space, permissions and file descriptors. */
final class ResourceChecks {
    private static final String ELECTION_TIMEOUT = "election-timeout";
    private static final Pattern DURATION = Pattern.compile("(\\d+)(ns|us|ms|s|m|h|d)");
    private static final Map<String, Double> UNIT_MILLIS =
            Map.of("ns", 1e-6, "us", 1e-3, "ms", 1.0, "s", 1e3, "m", 6e4, "h", 3.6e6, "d", 8.64e7);
    private static final long MIN_FREE_BYTES = 1L << 30;

    /** Beyond this, a small percentage of a large volume is no reason to warn. */
    private static final long AMPLE_FREE_BYTES = 100L << 30;

    private ResourceChecks() {}

    /** An election needs two syncs in a row, so one may take at most half of the timeout. */
    static void sync(String node, NodeFacts facts, Findings out) {
        double timeout = shortestElectionTimeoutMillis(facts.options());
        if (Double.isNaN(timeout)) {
            out.notChecked(node, "its election timeout is unknown");
            return;
        }
        String against = "; the election timeout is " + Findings.duration(timeout);
        String remedy =
                "Move the log to a faster or less busy disk, or raise election-timeout on every node.";
        NodeFacts.Syncs syncs = facts.syncs();
        if (facts.unsyncedMillis() > timeout / 2) {
            out.warn(
                    node,
                    "a write has waited "
                            + Findings.duration((double) facts.unsyncedMillis())
                            + " for its sync"
                            + against,
                    remedy);
        } else if (syncs == null) {
            out.notChecked(node, "its admin endpoint has observed no log sync since it started");
        } else {
            String message =
                    "log syncs took "
                            + Findings.duration(syncs.meanMillis())
                            + " on average and up to "
                            + Findings.duration(syncs.maxMillis())
                            + " ("
                            + syncs.count()
                            + " measured, the last "
                            + Findings.duration((double) syncs.ageMillis())
                            + " ago)"
                            + against;
            if (syncs.meanMillis() > timeout / 10 || syncs.maxMillis() > timeout / 2) {
                out.warn(node, message, remedy);
            } else {
                out.ok(node, message);
            }
        }
    }

    private static double shortestElectionTimeoutMillis(OptionsInfo options) {
        return Stream.concat(Stream.of(options.values()), options.groups().values().stream())
                .flatMap(values -> Stream.ofNullable(values.get(ELECTION_TIMEOUT)))
                .mapToDouble(ResourceChecks::millis)
                .min()
                .orElse(Double.NaN);
    }

    private static double millis(String text) {
        Matcher parts = DURATION.matcher(text);
        return parts.matches()
                ? Double.parseDouble(parts.group(1))
                        * UNIT_MILLIS.getOrDefault(parts.group(2), Double.NaN)
                : Double.NaN;
    }

    static void disk(String node, NodeFacts facts, Findings out) {
        List<String> atLimit = facts.groupsAtLogLimit();
        if (atLimit != null && !atLimit.isEmpty()) {
            out.warn(node, LogLimit.problem(atLimit), LogLimit.REMEDY);
        }
        if (facts.volumes().isEmpty()) {
            out.notChecked(
                    node,
                    Objects.requireNonNullElse(
                            facts.volumesError(), "its storage does not report free space"));
        }
        for (NodeFacts.Volume volume : facts.volumes()) {
            String name = "the " + volume.contents() + " volume";
            if (volume.totalBytes() <= 0) {
                out.notChecked(node, name + " does not report its size");
                continue;
            }
            String message =
                    name
                            + " has "
                            + size(volume.usableBytes())
                            + " free of "
                            + size(volume.totalBytes());
            long wanted =
                    Math.max(MIN_FREE_BYTES, Math.min(volume.totalBytes() / 10, AMPLE_FREE_BYTES));
            if (volume.usableBytes() < wanted) {
                out.warn(
                        node,
                        message,
                        "Enlarge the volume or remove other files from it, until at least "
                                + size(wanted)
                                + " is free. Never delete Lockstep's own files.");
            } else {
                out.ok(node, message);
            }
        }
    }

    /** Access for the group passes: operators grant it on purpose, as with an {@code fsGroup}. */
    static void permissions(String node, NodeFacts facts, Findings out) {
        List<NodeFacts.Directory> directories = facts.directories();
        if (directories == null || directories.isEmpty()) {
            out.notChecked(node, "it does not report its directories");
            return;
        }
        for (NodeFacts.Directory directory : directories) {
            String mode = directory.mode();
            if (mode == null) {
                out.notChecked(node, "the mode of " + directory.path() + " cannot be read");
            } else if (mode.endsWith("---")) {
                out.ok(node, directory.path() + " is closed to other users");
            } else {
                out.warn(
                        node,
                        directory.path() + " is open to all local users (" + mode + ")",
                        "Run 'chmod o-rwx' on it, also while the node runs. Files that a version before 0.4 wrote there can be read by anyone.");
            }
        }
    }

    private static String size(long bytes) {
        return bytes < 1L << 30
                ? (bytes >> 20) + " MiB"
                : String.format(Locale.ROOT, "%.1f GiB", bytes / (double) (1L << 30));
    }

    /** Warns before three quarters of the limit, from where the host may refuse connections. */
    static void descriptors(String node, NodeFacts facts, Findings out) {
        NodeFacts.Descriptors use = facts.descriptors();
        if (use == null) {
            out.notChecked(node, "its platform reports no limit on file descriptors");
            return;
        }
        String message = use.open() + " of " + use.limit() + " file descriptors are open";
        if (use.open() > use.limit() * 0.7) {
            out.warn(
                    node,
                    message,
                    "Raise the limit (ulimit -n, or LimitNOFILE with systemd) and restart the node, or find what leaks files or connections.");
        } else {
            out.ok(node, message);
        }
    }
}
