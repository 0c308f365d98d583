package dev.lockstep.raft.spi;

import java.util.List;

/**
 * A codec or state machine that can describe the types that it stores. The testkit's {@code
 * UpgradeCheck} records the description, and so finds changes that its samples do not show. A
 * {@code RocksStateMachine} stores the descriptions of its tables' codecs, to decide which rows to
 * check.
 */
public interface DescribedFormat {
    /** Returns a description, which {@link #formatChangesSince} accepts in every later release. */
    String formatDescription();

    /** Returns the changes that keep this release from reading an earlier one's data unchanged. */
    List<FormatChange> formatChangesSince(String description);
}
