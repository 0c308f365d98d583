/**
 * The interfaces that applications and plug-ins implement, and the types that they use. Most
 * applications implement only {@link StateMachine}, often through a base class such as {@code
 * JsonStateMachine}. Each interface states which threads call it and how failures are handled.
 *
 * <h2>Implemented by applications</h2>
 *
 * <ul>
 *   <li>State machines: {@link StateMachine}, {@link PublishingStateMachine}, {@link
 *       DurableStateMachine}, {@link CheckpointStateMachine}, and {@link ForwardingStateMachine}
 *       for wrappers.
 *   <li>Optional interfaces of a state machine: {@link LazyResults}, {@link ComparableState},
 *       {@link DescribedFormat}, {@link MeasuredStore}.
 *   <li>Objects that a state machine returns: {@link SnapshotSource}, {@link PreparedQuery}, {@link
 *       StateHasher}, {@link CommandSchema}, {@link StoreMetrics}.
 *   <li>Callbacks of a host: {@link RaftListener}, {@link AccessPolicy}, {@link PeerResolver}.
 * </ul>
 *
 * <h2>Implemented by plug-ins</h2>
 *
 * <p>Lockstep includes an implementation of each of these.
 *
 * <ul>
 *   <li>Storage: {@link Storage}, {@link LogStore}, {@link SnapshotStore}, {@link PeerBoots}.
 *   <li>Network: {@link Transport}.
 *   <li>Monitoring: {@link RaftMetrics}, {@link CallTracer}.
 *   <li>Threads and time: {@link Workers}, {@link EventLoop}, {@link Clock}.
 * </ul>
 *
 * <h2>Only used</h2>
 *
 * <ul>
 *   <li>By applications: {@link Command}, {@link EventSink}, {@link ScheduledCommand}, {@link
 *       ReadLevel}, {@link Peers}, {@link Note}, {@link FileSnapshot}, {@link StoreReport}, {@link
 *       StoreFullException}, {@link FormatChange}, {@link RejectedValueException}, {@link
 *       ResourceUse}.
 *   <li>By storage plug-ins: {@link ReplicaWrite}, {@link StoredReplica}, {@link HostIdentity},
 *       {@link SnapshotReader}, {@link SnapshotWriter}, {@link SnapshotSection}, {@link
 *       Directories}, {@link PrivateFiles}.
 *   <li>By transports: {@link Envelope}, {@link Lane}, {@link LinkDelay}, {@link PortCertificates}.
 *   <li>By plug-ins, servers and clients that share a host's resources: {@link MemoryBudget},
 *       {@link MemoryUse}, {@link FairShare}, {@link FileDescriptors}.
 * </ul>
 */
@NullMarked
package dev.lockstep.raft.spi;

import org.jspecify.annotations.NullMarked;
