package dev.lockstep.raft.runtime.options;

import dev.lockstep.raft.model.RaftOptions;

/** Supplies a group's current options, so that the parts of a replica need no copy of them. */
public interface OptionsSource {
    RaftOptions options();
}
