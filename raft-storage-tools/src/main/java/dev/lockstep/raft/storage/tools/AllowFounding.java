package dev.lockstep.raft.storage.tools;

import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.RecoveredReplica;
import dev.lockstep.raft.spi.HostIdentity;
import dev.lockstep.raft.spi.LogStore;
import dev.lockstep.raft.storage.FileStorage;
import dev.lockstep.raft.storage.StorageInspection;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Lets a host found groups again, which it doesn't do since its log was damaged so that nobody
 * knows which groups lived in it.
 */
final class AllowFounding {
    private final Path path;
    private final Terminal terminal;

    AllowFounding(Path path, Terminal terminal) {
        this.path = path;
        this.terminal = terminal;
    }

    void run(boolean yes) throws IOException {
        HostIdentity identity;
        try (Directory directory = Directory.reading(path)) {
            identity = directory.identity();
            sayWhatItMeans(directory);
        }
        terminal.ask(yes);
        StorageInspection.allowFounding(
                FileStorage.in(path.toRealPath()).withSegmentBytes(NewDirectory.SEGMENT_BYTES),
                identity.cluster(),
                identity.node());
        Audit.now("allowed to found groups in " + path).appendTo(path);
        terminal.say("Done. Start node %s from it as before.", identity.node());
    }

    private void sayWhatItMeans(Directory directory) throws IOException {
        List<GroupId> known = new ArrayList<>();
        List<GroupId> silent = new ArrayList<>();
        try (LogStore store = directory.open()) {
            if (!StorageInspection.mayLackGroups(store)) {
                throw new Refused(
                        path
                                + " knows which groups lived in it, or its host wasn't started since it was damaged."
                                + " There is nothing to allow, and nothing was changed.");
            }
            for (GroupId group : directory.survey().groups()) {
                RecoveredReplica replica = store.replica(group);
                boolean isSilent = replica.founding() == null && replica.hardState().term() == 0;
                (isSilent ? silent : known).add(group);
            }
        }
        terminal.say(
                "%s was damaged, and nobody knows which groups lived in it. Its host has heard of the groups %s since."
                        + " It hasn't of %s: those of them that were opened for the first time since then are taken for"
                        + " new, and so is whichever is opened later.",
                path, known, silent);
        terminal.say(
                "If one of these did live here, and all its other members have lost it too, it is founded once more,"
                        + " empty, and what it held is lost without a word. So go on only when every group that lived here"
                        + " has been opened since, and has been heard of. A group whose state machine keeps a store of its"
                        + " own is founded with an empty one: put what lies there aside.");
    }
}
