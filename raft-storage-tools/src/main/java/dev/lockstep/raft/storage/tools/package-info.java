/*
 * The classes of this package by topic, for maintainers. Read each topic's classes in this order.
 *
 * Commands             StorageCommand, *Command, Main, Terminal, Groups, MemberAdvice,
 *                      RefusedException
 * Reading directories  DataDirectory, OverlayDisk, LogSummary, SalvagePlanner
 * Writing directories  NewDirectory, ReplicaCopier, OtherGroups, Ownership, AuditRecord
 * Restoring            Restore*, SetCoverage, PositionFloor, RaisedBackup
 * Replay               Replay*, *Source, StateDifference
 */

/**
 * The {@code lockstep-storage} command, which inspects, backs up and repairs the data directory of
 * a stopped host. Commands run on the main thread. See {@code docs/operations/backup-recovery.md}
 * for the procedures. {@link dev.lockstep.raft.storage.tools.Replay} loads the same data into an
 * application's state machine.
 */
@NullMarked
package dev.lockstep.raft.storage.tools;

import org.jspecify.annotations.NullMarked;
