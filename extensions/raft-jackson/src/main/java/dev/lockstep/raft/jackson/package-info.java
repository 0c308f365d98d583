/*
 * The classes of this package by topic, for maintainers. Read each topic's classes in this order.
 *
 * API                 JsonStateMachine, JsonCodecs, ValueType
 * Types               Shapes, *Shape, StoredNames, JacksonAnnotations, Uris, Zones
 * Encoding            JsonFormat, Plain*, Purpose
 * Collections         Order, UndeclaredOrder, LazilyOrdered, CanonicalMap, SortedChunks,
 *                     KeyEquality
 * Snapshots           JsonState, Capture*, Layout, ArrayStore, Rebuilder, StandIns, StateAudit
 * Restoring           SnapshotParser, Marks, ValuePool, CopyOnWrite
 * Comparing states    StateDigest, Column*, TermCache, StateWalk, StatePath
 * Comparing releases  FormatChanges, Outline, OmittedValues, JsonCommandSchema, SchemaGraph, Code*
 */

/**
 * State machines whose commands, queries and state are records. Extend {@link
 * dev.lockstep.raft.jackson.JsonStateMachine}, and create its codecs with {@link
 * dev.lockstep.raft.jackson.JsonCodecs}.
 */
@NullMarked
package dev.lockstep.raft.jackson;

import org.jspecify.annotations.NullMarked;
