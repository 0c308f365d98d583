// The cluster's verdict and the table of nodes.
import { badge, html, note, notice, show, table } from './dom.js';
import { noCheckRan, uncheckedCount } from './findings.js';
import { UNKNOWN, bytes, count, known, nodeLink, plural, roleBadge } from './format.js';

/** @typedef {import('./api.js').ClusterInfo} ClusterInfo */
/** @typedef {import('./api.js').ClusterNode} ClusterNode */
/** @typedef {import('./api.js').Finding} Finding */
/** @typedef {[import('./dom.js').Tone, string]} Condition */

/** @type {(cluster: ClusterInfo, findings: Finding[]) => void} */
export function showNodes(cluster, findings) {
  const up = cluster.nodes.filter(node => node.info).length;
  const totals = `${up} of ${plural(cluster.nodes.length, 'node')} responding · ${plural(cluster.groups, 'group')}`;
  const counts = [
    tally(findings, 'CRITICAL', 'critical finding'),
    tally(findings, 'WARNING', 'warning'),
    uncheckedCount(findings),
  ];
  const details = [totals, ...counts, cluster.reason].filter(Boolean).join(' · ');
  show('verdict', banner(cluster, findings, details));
  show('nodes', table(cluster.nodes, 'No nodes.', [
    ['Node', name],
    ['State', node => badge(...state(node, findings))],
    ['Role', role],
    ['Term', node => count(known(node.info?.onlyGroup).term), 'number'],
    ['Applied', node => count(known(node.info?.onlyGroup).applied), 'number'],
    ['Lag (entries)', node => (node.lagUnknown ? UNKNOWN : count(node.lagEntries)), 'number'],
    ['Memory', memory],
    ['Fullest quota', quota],
    ['Safe to stop', node => (node.safeToStop ? 'Yes' : 'No')],
    ['Notes', node => note(notes(node)), 'prose'],
  ]));
}

/**
 * Leads with the worst condition: a lost quorum, then a critical finding, then a missing node.
 * @type {(cluster: ClusterInfo, findings: Finding[], details: string) => Element}
 */
function banner(cluster, findings, details) {
  const [tone, title] = verdict(cluster, findings);
  const { outage, unavailableGroups } = cluster;
  if (!outage) return notice(tone, title, details);
  // A finding with consequences stands for the missing node itself.
  const critical = findings.filter(({ severity, consequences }) => severity === 'CRITICAL' && !consequences?.length);
  const worse = unavailableGroups > 0 ? undefined : critical.find(({ check }) => check === 'quota') ?? critical[0];
  const element = worse ? notice(tone, title, problem(worse)) : notice(tone, outage.headline, outage.advice);
  if (worse) element.append(html('p', {}, `${outage.headline} ${outage.advice}`));
  element.append(note(worse || unavailableGroups > 0 ? details : `${title} · ${details}`));
  return element;
}

/** @param {Finding} finding */
const problem = ({ nodes, message }) => (nodes.length ? `${nodes.join(', ')}: ${message}` : message);

/** @type {(findings: Finding[], severity: string, noun: string) => string} */
function tally(findings, severity, noun) {
  const total = findings.filter(finding => finding.severity === severity).length;
  return total ? plural(total, noun) : '';
}

/** @param {ClusterNode} node */
function name(node) {
  const zone = node.zone ? [html('div', { class: 'muted' }, `zone ${node.zone}`)] : [];
  return html('span', {}, html('strong', {}, nodeLink(node)), ...zone);
}

/** @type {(findings: {severity: string}[], severity: string) => boolean} */
const has = (findings, severity) => findings.some(finding => finding.severity === severity);

/** @param {ClusterNode} node */
function notes({ error, info, reason }) {
  const pending = info?.pendingGroups?.join(', ');
  const waiting = pending && `pending until the other nodes open them: ${pending}`;
  return [error || info?.problems.join('; ') || reason, waiting].filter(Boolean).join('; ');
}

/** @type {(cluster: ClusterInfo, findings: Finding[]) => Condition} */
export function verdict({ groups, unavailableGroups, failuresTolerated, nodes }, findings) {
  if (unavailableGroups > 0) return ['bad', `${plural(unavailableGroups, 'group')} without a confirmed quorum`];
  const tolerated = failuresTolerated === 0 ? 'no further failure' : plural(failuresTolerated, 'node failure');
  const margin = groups === 0 ? 'no groups are open' : `tolerates ${tolerated}`;
  const quotas = findings.filter(({ check }) => check === 'quota');
  if (has(quotas, 'CRITICAL')) return ['bad', 'Writes are refused: a quota is full'];
  if (has(findings, 'CRITICAL')) return ['bad', `Critical: ${margin}`];
  const members = nodes.filter(node => node.info || node.voterIn + node.learnerIn > 0);
  const degraded = members.some(({ state, error, info }) => info ? error || !info.ready : state === 'DOWN');
  const unasked = members.filter(({ info }) => !info).map(({ node }) => node).join(', ');
  if (unasked && !degraded) return ['plain', `Available, but ${unasked} could not be checked`];
  if (groups > 0 && failuresTolerated === 0) return ['warn', `Available, but ${margin}`];
  if (groups === 0) return ['plain', 'No groups are open'];
  if (degraded) return ['warn', `Degraded: ${margin}`];
  const warnings = findings.filter(({ severity }) => severity === 'WARNING').length;
  const advice = warnings === 0 ? '' : `, with ${plural(warnings, 'warning')}`;
  const checked = nodes.every(node => node.info?.findings) && !noCheckRan(findings);
  return checked ? ['good', `Healthy${advice}: ${margin}`] : ['plain', `Available${advice}: ${margin}`];
}

/** @type {(node: ClusterNode, all: Finding[]) => Condition} */
function state({ node, state, error, info }, all) {
  if (!info) return state === 'DOWN' ? ['bad', 'Down or cut off'] : ['warn', 'No report'];
  const findings = all.filter(({ nodes }) => nodes.includes(node));
  if (has(findings, 'CRITICAL')) return ['bad', 'Critical'];
  if (info.draining) return ['plain', 'Draining'];
  if (!info.ready) return ['warn', 'Not ready'];
  if (has(findings, 'WARNING')) return ['warn', 'Warning'];
  if (error) return ['warn', 'Degraded'];
  return info.findings && !noCheckRan(all) ? ['good', 'Ready'] : ['plain', 'Not checked'];
}

/** @param {{usedBytes: number, limitBytes: number}} use */
const share = ({ usedBytes, limitBytes }) => `${bytes(usedBytes)} of ${bytes(limitBytes)}`;

/**
 * Folds the parts of a figure beneath it. A tooltip would need a mouse.
 * @type {(figure: string, parts: string[]) => Element}
 */
const breakdown = (figure, parts) => html('details', {}, html('summary', {}, figure), ...parts.map(note));

/** @param {ClusterNode} node */
function memory({ info }) {
  if (!info?.memory) return UNKNOWN;
  const uses = Object.entries(info.memory.bytesByUse).map(([use, value]) => `${use}: ${bytes(value)}`);
  return breakdown(share(info.memory), uses);
}

/** @param {ClusterNode} node */
function quota({ info }) {
  const quotas = info?.memory?.quotas ?? [];
  if (quotas.length === 0 || (info.onlyGroup && known(info.onlyGroup).applied == null)) return UNKNOWN;
  const [fullest] = quotas;
  return breakdown(`${count(100 * fullest.usedBytes / fullest.limitBytes)}% · ${share(fullest)}`,
    quotas.map(each => `${each.group}, ${each.name}: ${share(each)}`));
}

/** @param {ClusterNode} node */
function role({ info }) {
  if (!info) return UNKNOWN;
  return info.onlyGroup ? roleBadge(info.onlyGroup) : `Leads ${count(info.leading)} of ${count(info.groups)}`;
}
