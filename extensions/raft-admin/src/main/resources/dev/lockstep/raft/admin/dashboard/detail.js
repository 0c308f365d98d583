// The replication progress of the group that the address names, as in #group=orders.
import { get } from './api.js';
import { badge, byId, html, note, notice, show, table } from './dom.js';
import { describeFault } from './events.js';
import { UNKNOWN, count, known, words } from './format.js';

let latestRequest = 0;
let shown = '';

export async function refreshDetail() {
  const request = ++latestRequest;
  const name = new URLSearchParams(location.hash.slice(1)).get('group') ?? '';
  if (name) {
    const content = await get('group', { name })
      .then(describe, error => [notice('warn', 'Cannot show the group', error.message)]);
    if (request !== latestRequest) return;
    const close = html('a', { href: '#filter' }, 'Close');
    show('detail', html('div', { class: 'bar' }, html('h2', {}, `Group ${name}`), close), ...content);
  }
  byId('detail').hidden = !name;
  if (name && name !== shown) byId('detail').focus();
  shown = name;
}

/** @param {import('./api.js').GroupDetail} detail */
function describe({ status, peers }) {
  const { node, fault } = status;
  const { role, term, commit } = known(status);
  const reporter = role ? `${node} (${words(role).toLowerCase()})` : node;
  const empty = role === 'LEADER' ? 'The group has no other members.' : 'Lag is unknown: no leader responded.';
  return [
    note(`Reported by ${reporter} · term ${count(term)} · commit index ${count(commit)}`),
    ...(fault ? [describeFault(fault, node)] : []),
    html('div', { class: 'scroll' }, table(peers, empty, [
      ['Member', peer => peer.node],
      ['State', state],
      ['Votes', peer => (peer.voter ? 'Yes' : 'No')],
      ['Stage', peer => words(peer.stage)],
      ['Match', measured('match'), 'number'],
      ['Lag (entries)', measured('lagEntries'), 'number'],
      ['Lag (ms)', measured('lagMillis'), 'number'],
    ])),
  ];
}

/** @type {(field: 'match' | 'lagEntries' | 'lagMillis') => (peer: import('./api.js').PeerInfo) => string} */
const measured = field => peer => (peer.lagUnknown ? UNKNOWN : count(peer[field]));

/** @param {import('./api.js').PeerInfo} peer */
function state({ reachable, lagUnknown, caughtUp }) {
  if (!reachable) return badge('bad', 'Unreachable');
  if (lagUnknown) return badge('warn', 'Not confirmed');
  return caughtUp ? badge('good', 'Caught up') : badge('warn', 'Behind');
}
