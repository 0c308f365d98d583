package dev.lockstep.raft.runtime.loop;

/**
 * Ends the recursion of a caller that retries a rejected call from its callback. The stack would
 * otherwise overflow inside a call, which stops the host.
 */
final class RecursionLimit {
    /** A default stack holds several times as many. */
    private static final int MAX_FRAMES = 2048;

    /** Walking the stack costs more than a rejection, so only a sample is checked. */
    private static final int REJECTIONS_PER_CHECK = 128;

    /** Not atomic: a lost update only shifts the sample. */
    private int rejections;

    void rejected() {
        if (++rejections % REJECTIONS_PER_CHECK == 0
                && StackWalker.getInstance()
                        .walk(frames -> frames.skip(MAX_FRAMES).findAny())
                        .isPresent()) {
            throw new StackOverflowError(
                    "a failed call is being retried recursively; retry after a delay instead");
        }
    }
}
