// The findings that the nodes report. The nodes judge their health; this page only merges and sorts the results.
import { badge, byId, html, note, show } from './dom.js';
import { groupLink, plural, words } from './format.js';

/** @typedef {import('./api.js').Finding} Finding */
/**
 * @typedef {{check: string, severity: string, message: string, nodes: Set<string>, codes: Set<string>,
 *   groups: Set<string>, remedies: Set<string>}} MergedFinding
 */

/** @type {Record<string, import('./dom.js').Tone>} worst first */
const TONES = { CRITICAL: 'bad', WARNING: 'warn', NOT_CHECKED: 'plain' };

/**
 * Returns a node's findings other than passed checks. A severity that only a newer release knows is a warning.
 * @type {(info: import('./api.js').NodeInfo) => Finding[]}
 */
export const findingsOf = info => (info.findings ?? findingsOfOlderRelease(info))
  .filter(({ severity }) => severity !== 'OK')
  .map(finding => (finding.severity in TONES ? finding : { ...finding, severity: 'WARNING' }));

/** @type {(info: import('./api.js').NodeInfo) => Finding[]} */
function findingsOfOlderRelease({ faults, problems, live, draining }) {
  const expected = live && draining;
  return [
    ...faults.filter(fault => fault.active).map(fault => ({ ...fault, check: 'faults', severity: 'CRITICAL' })),
    ...(expected ? [] : problems).map(message => ({ check: 'ready', severity: live ? 'WARNING' : 'CRITICAL', message })),
    {
      check: 'other checks',
      severity: 'NOT_CHECKED',
      message: 'The node runs an older release, which reports only its faults and readiness.',
    },
  ];
}

/**
 * Returns the findings of all responding nodes, worst first. Several nodes may report the same one.
 * @param {import('./api.js').ClusterInfo} cluster
 */
export function mergeFindings({ nodes }) {
  /** @type {Map<string, MergedFinding>} */
  const merged = new Map();
  for (const { node, info } of nodes) {
    for (const { check, severity, message, code, group, remedy } of info ? findingsOf(info) : []) {
      const key = JSON.stringify([check, severity, message]);
      const finding = merged.get(key)
        ?? { check, severity, message, nodes: new Set(), codes: new Set(), groups: new Set(), remedies: new Set() };
      merged.set(key, finding);
      finding.nodes.add(node);
      if (code) finding.codes.add(code);
      if (group) finding.groups.add(group);
      if (remedy) finding.remedies.add(remedy);
    }
  }
  return Object.keys(TONES).flatMap(severity => [...merged.values()].filter(each => each.severity === severity));
}

/** @param {MergedFinding[]} findings */
export function showFindings(findings) {
  const alarms = findings.filter(({ severity }) => severity !== 'NOT_CHECKED');
  const unchecked = findings.filter(({ severity }) => severity === 'NOT_CHECKED');
  show('findings', ...(alarms.length ? alarms.map(describe) : [note('No responding node reports a problem.')]));
  byId('unchecked').hidden = unchecked.length === 0;
  show('unchecked-count', `${plural(unchecked.length, 'check')} could not run`);
  show('unchecked-list', ...unchecked.map(describe));
}

/** @param {MergedFinding} finding */
function describe({ check, severity, message, nodes, codes, groups, remedies }) {
  return html('div', { class: 'fault' },
    html('p', {}, badge(TONES[severity], words(severity)), ' ', html('strong', {}, [...codes].join(', ') || check),
      ` on ${[...nodes].join(', ')}`, ...[...groups].flatMap(group => [' · ', groupLink(group)])),
    html('p', {}, message),
    ...[...remedies].map(remedy => note(`Remedy: ${remedy}`)));
}
