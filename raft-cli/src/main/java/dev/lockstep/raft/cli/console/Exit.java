package dev.lockstep.raft.cli.console;

/** The exit codes. The first four are also those of {@code lockstep-storage}. */
public enum Exit {
    OK(0, "success"),
    CHECK_FAILED(1, "not healthy, not safe to stop, or a risk or damage found"),
    USAGE(2, "invalid usage"),
    REFUSED(3, "refused or failed"),
    UNREACHABLE(4, "no endpoint is reachable"),
    UNAUTHORIZED(5, "credentials missing or refused"),
    UNKNOWN(6, "outcome unknown, or still in progress at the timeout");

    public final int code;
    public final String meaning;

    Exit(int code, String meaning) {
        this.code = code;
        this.meaning = meaning;
    }
}
