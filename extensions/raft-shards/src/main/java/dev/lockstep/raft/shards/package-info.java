/*
 * The classes of this package by topic, for maintainers. Read each topic's classes in this order.
 *
 * API           Shards, ShardClient, TypedShards, ShardSession, ShardPlan, ShardStatus
 * Routing       KeyHash, ShardNames, MovableSession
 * Control       Controller, ControlLoop, ShardSettings, StatusView, ReadinessExemptions
 * Shared state  Directory*, Layout, Report, Advertise*, HostView
 * Planning      HostLists, Planner, Balancer, Nodes
 * Moves         Mover, MoveRules, Receiver, LocalShard*, ShardStores
 */

/**
 * A fixed number of Raft groups on a changing set of hosts, called by key. Start with {@code
 * Shards} on a host, and with {@code ShardClient} in another process.
 */
@NullMarked
package dev.lockstep.raft.shards;

import org.jspecify.annotations.NullMarked;
