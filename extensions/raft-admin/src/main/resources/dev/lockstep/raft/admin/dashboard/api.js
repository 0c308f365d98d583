// Calls the admin API. The types list the fields of dev.lockstep.raft.admin.api that the dashboard uses.
import { visible } from './format.js';

/**
 * @typedef {{cluster: string, node: string, groups: number, unavailableGroups: number, failuresTolerated: number,
 *   reason: string, nodes: ClusterNode[], elections: Election[], outage?: Outage}} ClusterInfo
 * @typedef {{headline: string, advice: string}} Outage
 * @typedef {{node: string, endpoint?: string, state: string, error?: string, safeToStop: boolean, reason: string,
 *   voterIn: number, learnerIn: number, lagEntries: number, lagUnknown: boolean, zone?: string,
 *   info?: NodeInfo}} ClusterNode
 * @typedef {{boot: number, ready: boolean, problems: string[], draining: boolean, disk: string, groups: number,
 *   leading: number, onlyGroup?: GroupInfo, connectedPeers: string[], activity: Activity, faults: FaultInfo[],
 *   snapshotTransfers: TransferInfo[], memory?: MemoryInfo, pendingGroups?: string[], findings?: object[]}} NodeInfo
 * @typedef {{check: string, severity: string, nodes: string[], code?: string, group?: string, message: string,
 *   remedy?: string, consequences?: Finding[]}} Finding
 * @typedef {{limitBytes: number, usedBytes: number, bytesByUse: Record<string, number>,
 *   quotas: QuotaInfo[]}} MemoryInfo
 * @typedef {{group: string, name: string, usedBytes: number, limitBytes: number}} QuotaInfo
 * @typedef {{committedPerSecond: number, commitP50Millis?: number, commitP99Millis?: number,
 *   recent: Second[]}} Activity
 * @typedef {{number?: number, committed: number, commitP50Millis?: number, commitP99Millis?: number}} Second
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
 *   lagMillis: number, lagUnknown: boolean, caughtUp: boolean}} PeerInfo
 * @typedef {{kind: string, name: string, capacity: number, holderCount: number, holders: Participant[],
 *   waiterCount: number, waiters: Participant[]}} Lock
 * @typedef {{lease: string, client: string, token?: string, permits: number, shared: boolean,
 *   candidate: string}} Participant
 * @typedef {{id: string, client: string, ttlMillis: number, revoked: boolean, holding: number, waiting: number}} Lease
 * @typedef {{key: string, value?: string, encoding?: string, bytes: number, modRevision: string,
 *   lease?: string}} MapEntry
 */

const TIMEOUT_SECONDS = 8;

/**
 * Returns a route's JSON, or throws an error whose message can be shown.
 * @param {string} route
 * @param {Record<string, string>} [query]
 */
export const get = (route, query = {}) => call(`v1/${route}?${new URLSearchParams(query)}`, {});

/**
 * Like `get`, for a route that needs credentials.
 * @type {(route: string, query: Record<string, string>, token: string) => Promise<any>}
 */
export const list = (route, query, token) => call(`v1/${route}?${new URLSearchParams(query)}`, {}, token);

/**
 * Sends a request that needs credentials, like `get`. The error's `refused` says that it certainly had no effect.
 * @param {string} route
 * @param {object} body
 * @param {string} token empty if the browser has a client certificate
 */
export const post = (route, body, token) => call(`v1/${route}`, {
  method: 'POST',
  headers: { 'Content-Type': 'application/json' },
  body: JSON.stringify(body),
}, token);

/** @param {string} token */
const denial = token => (token ? 'The token was refused. Enter the right one above.' : 'Enter the admin token above.');

/** @type {(url: string, request: RequestInit, token?: string) => Promise<any>} */
async function call(url, request, token) {
  const secret = token?.trim() ?? '';
  const invalid = secret.match(/[^ -~]/u);
  if (invalid) {
    const message = `Nothing was sent: the token contains ${visible(invalid[0])}, which is not ASCII. Paste it again.`;
    throw Object.assign(new Error(message), { refused: true });
  }
  const headers = { ...request.headers, ...(secret ? { Authorization: `Bearer ${secret}` } : {}) };
  const signal = AbortSignal.timeout(TIMEOUT_SECONDS * 1000);
  const response = await fetch(url, { ...request, headers, signal, cache: 'no-store' }).catch(cause => {
    throw new Error(signal.aborted ? `no response in ${TIMEOUT_SECONDS} s` : 'connection failed', { cause });
  });
  if (response.ok) return response.json();
  const error = response.headers.get('Content-Type')?.includes('json') ? await response.json() : {};
  const message = response.status === 401 && token !== undefined ? denial(secret) : error.message;
  throw Object.assign(new Error(message ?? `HTTP status ${response.status}`),
    { status: response.status, refused: error.outcome === 'NOT_DONE' });
}
