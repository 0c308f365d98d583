// Reads the admin API. The types list the fields of dev.lockstep.raft.admin.api that the dashboard uses.

/**
 * @typedef {{cluster: string, node: string, groups: number, unavailableGroups: number, failuresTolerated: number,
 *   reason: string, nodes: ClusterNode[], elections: Election[]}} ClusterInfo
 * @typedef {{node: string, endpoint?: string, state: string, error?: string, safeToStop: boolean, reason: string,
 *   lagEntries: number, info?: NodeInfo}} ClusterNode
 * @typedef {{live: boolean, ready: boolean, problems: string[], draining: boolean, disk: string, groups: number,
 *   leading: number, onlyGroup?: GroupInfo, connectedPeers: string[], activity: Activity, faults: FaultInfo[],
 *   snapshotTransfers: TransferInfo[], memory?: MemoryInfo}} NodeInfo
 * @typedef {{limitBytes: number, usedBytes: number, bytesByUse: Record<string, number>,
 *   quotas: QuotaInfo[]}} MemoryInfo
 * @typedef {{group: string, name: string, usedBytes: number, limitBytes: number}} QuotaInfo
 * @typedef {{committedPerSecond: number, commitP50Millis?: number, commitP99Millis?: number}} Activity
 * @typedef {{atMillis: number, group: string, term: number, leader: string, previousLeader?: string}} Election
 * @typedef {{code: string, group?: string, message: string, remedy: string, active: boolean, atMillis: number,
 *   times: number}} FaultInfo
 * @typedef {{group: string, from: string, to: string, transferredBytes: number, totalBytes: number}} TransferInfo
 * @typedef {{total: number, offset: number, groups: GroupInfo[]}} GroupPage
 * @typedef {{group: string, node: string, role: string, term: number, leader?: string, commit: number,
 *   applied: number, snapshot: number, members?: Members, fault?: FaultInfo}} GroupInfo
 * @typedef {{voters: string[], outgoing: string[], learners: string[], witnesses: string[]}} Members
 * @typedef {{status: GroupInfo, peers: PeerInfo[]}} GroupDetail
 * @typedef {{node: string, voter: boolean, reachable: boolean, stage: string, match: number, lagEntries: number,
 *   lagMillis: number, caughtUp: boolean}} PeerInfo
 */

const TIMEOUT_SECONDS = 8;

/**
 * Returns a route's JSON, or throws an error whose message can be shown.
 * @param {string} route
 * @param {Record<string, string>} [query]
 */
export async function get(route, query = {}) {
  const options = { signal: AbortSignal.timeout(TIMEOUT_SECONDS * 1000) };
  const response = await fetch(`v1/${route}?${new URLSearchParams(query)}`, { ...options, cache: 'no-store' })
    .catch(cause => {
      throw new Error(options.signal.aborted ? `no response in ${TIMEOUT_SECONDS} s` : 'connection failed', { cause });
    });
  if (response.ok) return response.json();
  const error = response.headers.get('Content-Type')?.includes('json') ? await response.json() : {};
  throw new Error(error.message ?? `HTTP status ${response.status}`);
}
