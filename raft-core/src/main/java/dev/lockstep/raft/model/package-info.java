/**
 * Value types shared by the API, the protocol and the plug-ins: IDs, log positions, entries,
 * payloads, membership, options and exceptions. Values are immutable and can be shared between
 * threads. Constructors throw {@link IllegalArgumentException} for invalid components.
 *
 * <p>Section numbers (§) refer to Diego Ongaro's dissertation, <i>Consensus: Bridging Theory and
 * Practice</i>.
 *
 * <ul>
 *   <li>Name things: {@link ClusterId}, {@link GroupId}, {@link NodeId}, {@link ReplicaId}, {@link
 *       PeerAddress}.
 *   <li>Write and read: {@link Payload}, {@link Stamped}, {@link SessionCommand}, {@link
 *       SessionId}, {@link RaftOptions}.
 *   <li>Handle a failed call: {@link RaftException}, {@link NotDone}, {@link OutcomeUnknown},
 *       {@link Overloaded}, {@link HeldBack}, {@link SessionExpired}, {@link HistoryChanged}.
 *   <li>Receive events: {@link PublishedEvent}, {@link EventBatch}, {@link EventPage}, {@link
 *       EventsCompacted}, {@link SubscriberTooSlow}.
 *   <li>Change the members: {@link Configuration}, {@link Membership}, {@link MembershipChange},
 *       {@link MemberCapabilities}, {@link PromotionWait}.
 *   <li>Monitor: {@link Role}, {@link Fault}, {@link HostFinding}, {@link RecentError}, {@link
 *       PeerProgress}, {@link SnapshotTransfer}, {@link LeaderBalance}, {@link QuotaUse}, {@link
 *       StateHash}, {@link LogText}.
 *   <li>Write a storage plug-in: {@link Entry}, {@link EntryKind}, {@link LogPosition}, {@link
 *       HardState}, {@link Founding}, {@link MembershipFormat}, {@link RecoveredReplica}, {@link
 *       WrittenLog}, {@link SnapshotId}, {@link SnapshotMeta}, {@link PartialSnapshot}, {@link
 *       InitialStore}, {@link StorageException}, {@link DiskFullException}.
 * </ul>
 */
@NullMarked
package dev.lockstep.raft.model;

import org.jspecify.annotations.NullMarked;
