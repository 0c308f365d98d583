package com.example.inventory;

import dev.lockstep.raft.coordination.Coordination;
import dev.lockstep.raft.coordination.FencedLock;
import dev.lockstep.raft.coordination.HeldLocks;
import dev.lockstep.raft.coordination.LeaderElection;
import java.util.List;
import java.util.function.LongConsumer;
import java.util.function.ObjLongConsumer;

/** The samples of the guide to locks and elections. */
final class Locks {
    private Locks() {}

    static void restock(Coordination coordination, LongConsumer fencedWrite) {
        FencedLock lock = coordination.lock("restock");
        lock.lock();
        try {
            fencedWrite.accept(lock.token());
        } finally {
            lock.unlock();
        }
    }

    static void transfer(
            Coordination coordination, String from, String to, ObjLongConsumer<String> fence)
            throws InterruptedException {
        try (HeldLocks held = coordination.lockAll(List.of(from, to))) {
            fence.accept(from, held.token(from));
            fence.accept(to, held.token(to));
        }
    }

    static Runnable leaderOnly(Coordination coordination, LongConsumer job) {
        LeaderElection election = coordination.election("reports");
        LeaderElection.Candidate candidate = election.join("app-1:8080", leadership -> {});
        return () -> candidate.token().ifPresent(job);
    }
}
