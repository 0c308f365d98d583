// The cluster's findings. The nodes judge their health; this page only sorts and shows the results.
import { get } from './api.js';
import { badge, byId, html, note, show } from './dom.js';
import { groupLink, plural, words } from './format.js';

/** @typedef {import('./api.js').Finding} Finding */

const POLL_MILLIS = 5000;

/** @type {Record<string, import('./dom.js').Tone>} */
const TONES = { CRITICAL: 'bad', WARNING: 'warn', NOT_CHECKED: 'plain' };

/** @type {(message: string) => Finding[]} */
const notChecked = message => [{ check: 'all', severity: 'NOT_CHECKED', nodes: [], message }];

let latest = notChecked('The first results have yet to arrive.');
let askedAt = 0;
let askedFor = '';
let asking = false;
let wasReady = false; // the first results are shown at once

/** Returns the latest causes, worst first, and then the checks that could not run. */
export const findings = () => latest;

/** @param {Finding[]} all */
export const noCheckRan = all => all.some(({ check }) => check === 'all');

/**
 * Counts a check once, however many nodes it could not run on, as `lockstep status` does.
 * @param {Finding[]} all
 */
export function uncheckedCount(all) {
  if (noCheckRan(all)) return 'no check ran';
  const checks = new Set(all.filter(({ severity }) => severity === 'NOT_CHECKED').map(({ check }) => check));
  return checks.size ? `${plural(checks.size, 'check')} could not run` : '';
}

/**
 * Runs the checks again if they are old or a node's state has changed. They ask every node, so they run less often
 * than the page's other requests.
 * @param {import('./api.js').ClusterInfo} cluster
 */
export async function refreshFindings({ nodes, unavailableGroups, outage }) {
  const states = JSON.stringify([unavailableGroups, nodes.map(node => [node.state, node.error, node.info?.ready])]);
  if (asking || (states === askedFor && Date.now() - askedAt < POLL_MILLIS)) return;
  [asking, askedFor, askedAt] = [true, states, Date.now()];
  try {
    /** @type {{findings: Finding[], causes: {finding: Finding, consequences: Finding[]}[]}} */
    const diagnosis = await get('doctor');
    /** @param {string} severity */
    const having = severity => diagnosis.findings.filter(each => each.severity === severity);
    // A leadership transfer makes replicas unready for a moment, so the next poll must confirm that alarm.
    const isReady = !having('CRITICAL').some(({ check }) => check === 'ready');
    const isUnconfirmed = wasReady && !isReady;
    wasReady = isReady;
    if (isUnconfirmed) {
      askedAt = 0;
      return;
    }
    // Findings are folded only below the headline of an outage.
    const causes = outage ? diagnosis.causes : undefined;
    const alarms = causes?.map(({ finding, consequences }) => ({ ...finding, consequences }))
      ?? ['CRITICAL', 'WARNING'].flatMap(having);
    latest = [...alarms, ...having('NOT_CHECKED')];
  } catch (error) {
    latest = notChecked(`The request failed (${error.message}), and will be repeated.`);
  } finally {
    asking = false;
  }
}

export function showFindings() {
  const alarms = latest.filter(({ severity }) => severity !== 'NOT_CHECKED');
  const unchecked = noCheckRan(latest) ? [] : latest.filter(({ severity }) => severity === 'NOT_CHECKED');
  const summary = noCheckRan(latest) ? `No check ran. ${latest[0].message}` : 'The checks that ran found no problem.';
  show('findings', ...(alarms.length ? alarms.map(describe) : [note(summary)]));
  byId('unchecked').hidden = unchecked.length === 0;
  show('unchecked-count', uncheckedCount(unchecked));
  show('unchecked-list', ...byReason(unchecked).map(describe));
}

/**
 * Merges the checks that could not run for the same reason, because a missing node affects most of them.
 * @param {Finding[]} unchecked
 */
function byReason(unchecked) {
  /** @type {Map<string, Finding>} */
  const merged = new Map();
  for (const finding of unchecked) {
    const key = JSON.stringify([finding.nodes, finding.message]);
    merged.set(key, { ...finding, check: [merged.get(key)?.check, finding.check].filter(Boolean).join(', ') });
  }
  return [...merged.values()];
}

/** @param {Finding} finding */
function describe({ check, severity, message, nodes, code, group, remedy, consequences = [] }) {
  return html('div', { class: 'fault' },
    html('p', {}, badge(TONES[severity], words(severity)), ' ', html('strong', {}, code ?? check),
      nodes.length ? ` on ${nodes.join(', ')}` : '', ...(group ? [' · ', groupLink(group)] : [])),
    html('p', {}, message),
    ...(remedy ? [note(`Remedy: ${remedy}`)] : []),
    ...(consequences.length ? [fold(consequences)] : []));
}

/** @param {Finding[]} consequences */
function fold(consequences) {
  return html('details', {}, html('summary', { class: 'muted' }, plural(consequences.length, 'consequence')),
    html('ul', {}, ...consequences.map(({ nodes, message }) =>
      html('li', {}, nodes.length ? `${nodes.join(', ')}: ${message}` : message))));
}
