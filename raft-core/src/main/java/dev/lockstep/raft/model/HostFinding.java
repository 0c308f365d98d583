package dev.lockstep.raft.model;

import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * One result of a host's health checks.
 *
 * @param check the name of the check: one of {@link #CHECKS}, or a name that the application chose
 * @param severity how urgent the result is
 * @param code one of {@link #CODES} if the result is a fault, otherwise {@code null}
 * @param group the first group affected, or {@code null} if the result concerns the host
 * @param message what was found, or why the check could not run. It names the group and the code
 * @param remedy what to do; present for every {@linkplain #isAlarm alarm}
 */
public record HostFinding(
        String check,
        Severity severity,
        @Nullable String code,
        @Nullable String group,
        String message,
        @Nullable String remedy) {
    /** The names of Lockstep's own checks. Later releases may add more. */
    public static final List<String> CHECKS =
            List.of(
                    "nodes",
                    "sync",
                    "clock",
                    "disk",
                    "descriptors",
                    "permissions",
                    "certificates",
                    "versions",
                    "options",
                    "voters",
                    "backup",
                    "faults",
                    "ready",
                    "quota",
                    "zones",
                    "timers",
                    "comparison");

    /** The codes of faults: those of {@link Fault.Code}, and the others of {@link RecentError}. */
    public static final List<String> CODES = Remedies.codes();

    /** The severities, the worst first. */
    public enum Severity {
        /** The host or a group cannot do some of its work now. */
        CRITICAL,
        /** A risk needs attention before it causes a failure. */
        WARNING,
        /** The check could not run, so nothing is known. */
        NOT_CHECKED,
        /** The check passed. */
        OK
    }

    /**
     * Validates the finding.
     *
     * @throws IllegalArgumentException if an alarm has no remedy
     */
    public HostFinding {
        Objects.requireNonNull(check, "check");
        Objects.requireNonNull(severity, "severity");
        Objects.requireNonNull(message, "message");
        if (remedy == null && severity.compareTo(Severity.WARNING) <= 0) {
            throw new IllegalArgumentException("a " + severity + " finding needs a remedy");
        }
    }

    /** Returns the finding of a check that passed. */
    public static HostFinding ok(String check, String message) {
        return new HostFinding(check, Severity.OK, null, null, message, null);
    }

    /** Returns the finding of a check that could not run. */
    public static HostFinding notChecked(String check, String reason) {
        return new HostFinding(check, Severity.NOT_CHECKED, null, null, reason, null);
    }

    /** Returns a warning of a risk. */
    public static HostFinding warning(String check, String message, String remedy) {
        return new HostFinding(check, Severity.WARNING, null, null, message, remedy);
    }

    /** Returns a critical finding. */
    public static HostFinding critical(String check, String message, String remedy) {
        return new HostFinding(check, Severity.CRITICAL, null, null, message, remedy);
    }

    /** Returns this finding with the first group that it affects. */
    public HostFinding inGroup(String name) {
        return new HostFinding(check, severity, code, name, message, remedy);
    }

    /** Returns whether the finding is critical or a warning. */
    public boolean isAlarm() {
        return severity.compareTo(Severity.WARNING) <= 0;
    }
}
