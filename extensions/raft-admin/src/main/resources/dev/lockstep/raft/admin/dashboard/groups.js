// The table of groups. The node filters, sorts and pages them, so the browser holds one page at a time.
import { get } from './api.js';
import { badge, byId, html, notice, show, table } from './dom.js';
import { goTo } from './focus.js';
import { UNKNOWN, count, groupLink, known, roleBadge } from './format.js';

const PAGE_SIZE = 25;
const TYPING_MILLIS = 200;

/** @type {import('./api.js').ClusterNode[]} */
let nodes = [];
let lacksQuorum = false;
let offset = 0;
let latestRequest = 0;
let typing = 0;

/** @param {string} id */
const control = id => /** @type {HTMLInputElement} */ (byId(id));

export function bindGroupControls() {
  byId('filter').addEventListener('input', () => {
    clearTimeout(typing);
    typing = setTimeout(() => turnTo(0), TYPING_MILLIS);
  });
  byId('state').addEventListener('change', () => turnTo(0));
  byId('node').addEventListener('change', () => turnTo(0));
  byId('previous').addEventListener('click', () => turnBy(-PAGE_SIZE));
  byId('next').addEventListener('click', () => turnBy(PAGE_SIZE));
}

/** @param {number} rows */
function turnBy(rows) {
  goTo('groups');
  turnTo(offset + rows);
}

/** @param {import('./api.js').ClusterInfo} cluster */
export function refreshGroups(cluster) {
  nodes = cluster.nodes;
  lacksQuorum = cluster.unavailableGroups > 0;
  const selected = control('node').value;
  show('node', ...nodes.map(({ node }) => html('option', {}, node)));
  const wanted = nodes.some(({ node }) => node === selected) ? selected : cluster.node;
  if (control('node').value !== wanted) control('node').value = wanted;
  return turnTo(offset);
}

/** @type {(position: number) => Promise<void>} */
async function turnTo(position) {
  if (nodes.length === 0) return;
  offset = Math.max(0, position);
  const request = ++latestRequest;
  /** @type {import('./api.js').GroupPage | Error} */
  const page = await get('groups', {
    node: control('node').value,
    filter: control('filter').value.trim(),
    state: control('state').value,
    order: 'problems',
    offset: String(offset),
    limit: String(PAGE_SIZE),
  }).catch(error => error);
  if (request !== latestRequest) return;
  if (page instanceof Error) {
    show('groups', notice('warn', 'Cannot list the groups', page.message));
    byId('pages').hidden = true;
  } else if (page.groups.length === 0 && offset > 0) {
    await turnTo((Math.ceil(page.total / PAGE_SIZE) - 1) * PAGE_SIZE);
  } else {
    showPage(page);
  }
}

/** @param {import('./api.js').GroupPage} page */
function showPage({ groups, total }) {
  show('groups', table(groups, 'No group matches.', [
    ['Group', replica => groupLink(replica.group)],
    ['State', state],
    ['Role', roleBadge],
    ['Leader', replica => replica.leader ?? UNKNOWN],
    ['Voters', replica => replica.members?.voters.join(', ') ?? UNKNOWN],
    ['Term', replica => count(known(replica).term), 'number'],
    ['Commit', replica => count(known(replica).commit), 'number'],
    ['Applied', replica => count(known(replica).applied), 'number'],
    ['Snapshot', replica => count(known(replica).snapshot), 'number'],
  ]));
  show('range', `${count(offset + 1)}–${count(offset + groups.length)} of ${count(total)}`);
  byId('pages').hidden = total <= PAGE_SIZE;
  control('previous').disabled = offset === 0;
  control('next').disabled = offset + groups.length >= total;
}

/** @param {import('./api.js').GroupInfo} replica */
function state({ node, fault, leader, members }) {
  if (fault) return badge('bad', fault.code);
  if (!leader) return badge(lacksQuorum ? 'bad' : 'warn', 'No leader');
  if (!members) return badge('warn', 'Joining');
  const connected = nodes.find(each => each.node === node)?.info?.connectedPeers;
  if (!connected) return UNKNOWN;
  const missing = [...new Set([...members.voters, ...members.outgoing, ...members.learners])]
    .filter(member => member !== node && !connected.includes(member));
  return missing.length ? badge('warn', `${missing.join(', ')} disconnected`) : badge('good', 'Connected');
}
