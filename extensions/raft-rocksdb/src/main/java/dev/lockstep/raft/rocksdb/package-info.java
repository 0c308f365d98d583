/*
 * The classes of this package by topic, for maintainers. Read each topic's classes in this order.
 *
 * API               RocksStateMachine, Table, Transaction, ReadView, Selection, Row, RocksSettings,
 *                   RocksMemory
 * Databases         Store, StoreDirectory, Database*, *Option*, Corruption, RocksMetrics,
 *                   RocksLibrary
 * Writes            Batch, Writer, UndoLog, HeldEvents
 * Reads             Scan, Page, RowSource, RowCache, KeyRange
 * Deletions         DeletedRows, DeletedBytes, EmptyRanges, SkippingSource, DeletionCompactor,
 *                   DeletionSampler, StoredFiles
 * Codecs            KeyCodec, TextCodec, *Format, Texts, the package key
 * Comparing states  RunningHasher, RowHash*, RowDifference, RowText
 * Checking tables   TableCheck, *Tables, TableFields, TableRecord*, RowEvidence, RowFailure,
 *                   RowSample, UnreadableRows
 */

/** State machines on RocksDB. Extend {@link dev.lockstep.raft.rocksdb.RocksStateMachine}. */
@NullMarked
package dev.lockstep.raft.rocksdb;

import org.jspecify.annotations.NullMarked;
