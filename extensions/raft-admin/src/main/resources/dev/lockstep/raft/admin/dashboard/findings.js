// The cluster's findings. The nodes judge their health; this page only sorts and shows the results.
import { get } from './api.js';
import { badge, byId, html, note, show } from './dom.js';
import { groupLink, plural, words } from './format.js';

/** @typedef {import('./api.js').Finding} Finding */

const POLL_MILLIS = 5000;

/** @type {Record<string, import('./dom.js').Tone>} worst first */
const TONES = { CRITICAL: 'bad', WARNING: 'warn', NOT_CHECKED: 'plain' };

/** @type {(message: string) => Finding[]} */
const notChecked = message => [{ check: 'all', severity: 'NOT_CHECKED', nodes: [], message }];

let latest = notChecked('The checks have not finished yet.');
let askedAt = 0;
let askedFor = '';
let asking = false;

/** Returns the latest findings other than passed checks, worst first. */
export const findings = () => latest;

/**
 * Runs the checks again if they are old or a node's state has changed. They ask every node, so they run less often
 * than the page's other requests.
 * @param {import('./api.js').ClusterInfo} cluster
 */
export async function refreshFindings({ nodes, unavailableGroups }) {
  const states = JSON.stringify([unavailableGroups, nodes.map(node => [node.state, node.error, node.info?.ready])]);
  if (asking || (states === askedFor && Date.now() - askedAt < POLL_MILLIS)) return;
  [asking, askedFor, askedAt] = [true, states, Date.now()];
  try {
    /** @type {{findings: Finding[]}} */
    const diagnosis = await get('doctor');
    latest = Object.keys(TONES).flatMap(severity => diagnosis.findings.filter(each => each.severity === severity));
  } catch (error) {
    latest = notChecked(`The checks could not run (${error.message}).`);
  } finally {
    asking = false;
  }
}

export function showFindings() {
  const alarms = latest.filter(({ severity }) => severity !== 'NOT_CHECKED');
  const unchecked = latest.filter(({ severity }) => severity === 'NOT_CHECKED');
  show('findings', ...(alarms.length ? alarms.map(describe) : [note('The checks that ran found no problem.')]));
  byId('unchecked').hidden = unchecked.length === 0;
  show('unchecked-count', `${plural(unchecked.length, 'check')} could not run`);
  show('unchecked-list', ...unchecked.map(describe));
}

/** @param {Finding} finding */
function describe({ check, severity, message, nodes, code, group, remedy }) {
  return html('div', { class: 'fault' },
    html('p', {}, badge(TONES[severity], words(severity)), ' ', html('strong', {}, code ?? check),
      nodes.length ? ` on ${nodes.join(', ')}` : '', ...(group ? [' · ', groupLink(group)] : [])),
    html('p', {}, message),
    ...(remedy ? [note(`Remedy: ${remedy}`)] : []));
}
