/** Provides the {@code lockstep-storage} command for operators. */
module dev.lockstep.raft.storage.tools {
    requires dev.lockstep.raft.storage;
    requires info.picocli;
    requires static org.jspecify;

    exports dev.lockstep.raft.storage.tools;

    opens dev.lockstep.raft.storage.tools to
            info.picocli;
}
