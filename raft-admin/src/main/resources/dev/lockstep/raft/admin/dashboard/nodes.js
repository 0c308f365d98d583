// The cluster's verdict and the table of nodes.
import { badge, html, note, notice, show, table } from './dom.js';
import { UNKNOWN, bytes, count, nodeLink, plural, roleBadge, words } from './format.js';

/** @typedef {import('./api.js').ClusterInfo} ClusterInfo */
/** @typedef {import('./api.js').ClusterNode} ClusterNode */
/** @typedef {[import('./dom.js').Tone, string]} Condition */

/** @param {ClusterInfo} cluster */
export function showNodes(cluster) {
  const up = cluster.nodes.filter(node => node.info).length;
  const totals = `${up} of ${plural(cluster.nodes.length, 'node')} responding · ${plural(cluster.groups, 'group')}`;
  show('verdict', notice(...verdict(cluster), `${totals} · ${cluster.reason}`));
  show('nodes', table(cluster.nodes, 'No nodes.', [
    ['Node', node => html('strong', {}, nodeLink(node))],
    ['State', node => badge(...state(node))],
    ['Role', role],
    ['Term', node => count(node.info?.onlyGroup?.term), 'number'],
    ['Applied', node => count(node.info?.onlyGroup?.applied), 'number'],
    ['Lag (entries)', node => count(node.lagEntries), 'number'],
    ['Memory', memory, 'number'],
    ['Fullest quota', quota, 'number'],
    ['Safe to stop', node => (node.safeToStop ? 'Yes' : 'No')],
    ['Notes', node => note(notes(node))],
  ]));
}

/** @param {ClusterNode} node */
function notes({ error, info, reason }) {
  const pending = info?.pendingGroups?.join(', ');
  return [error || info?.problems.join('; ') || reason, pending && `pending until the other nodes open them: ${pending}`]
    .filter(Boolean).join('; ');
}

/** @type {(cluster: ClusterInfo) => Condition} */
function verdict({ groups, unavailableGroups, failuresTolerated, nodes }) {
  if (unavailableGroups > 0) return ['bad', `${plural(unavailableGroups, 'group')} without a confirmed quorum`];
  if (groups === 0) return ['plain', 'No groups are open'];
  if (failuresTolerated === 0) return ['warn', 'Available, but tolerates no further failure'];
  const margin = `tolerates ${plural(failuresTolerated, 'node failure')}`;
  const healthy = nodes.every(node => ['good', 'plain'].includes(state(node)[0]));
  return healthy ? ['good', `Healthy: ${margin}`] : ['warn', `Degraded: ${margin}`];
}

/** @type {(node: ClusterNode) => Condition} */
function state({ state, error, info }) {
  if (!info) return state === 'DOWN' ? ['bad', 'Down'] : ['warn', 'No report'];
  if (info.disk !== 'WRITABLE') return ['bad', words(`DISK_${info.disk}`)];
  if (!info.live) return ['bad', 'Failing'];
  if (info.faults.some(fault => fault.active)) return ['bad', 'Fault'];
  if (info.draining) return ['plain', 'Draining'];
  if (!info.ready) return ['warn', 'Not ready'];
  return error ? ['warn', 'Degraded'] : ['good', 'Ready'];
}

/**
 * Shows the use of the budget, and each use in a tooltip.
 * @param {ClusterNode} node
 */
function memory({ info }) {
  if (!info?.memory) return UNKNOWN;
  const { usedBytes, limitBytes, bytesByUse } = info.memory;
  const title = Object.entries(bytesByUse).map(([use, value]) => `${use}: ${bytes(value)}`).join('\n');
  return html('span', { title }, `${bytes(usedBytes)} of ${bytes(limitBytes)}`);
}

/** @param {ClusterNode} node */
function quota({ info }) {
  const quotas = info?.memory?.quotas ?? [];
  if (quotas.length === 0) return UNKNOWN;
  const title = quotas
    .map(each => `${each.group}, ${each.name}: ${bytes(each.usedBytes)} of ${bytes(each.limitBytes)}`).join('\n');
  return html('span', { title }, `${count(100 * quotas[0].usedBytes / quotas[0].limitBytes)}%`);
}

/** @param {ClusterNode} node */
function role({ info }) {
  if (!info) return UNKNOWN;
  return info.onlyGroup ? roleBadge(info.onlyGroup) : `Leads ${count(info.leading)} of ${count(info.groups)}`;
}
