// The locks, leases and maps of one of this node's coordination groups.
import { get, list, post } from './api.js';
import { badge, byId, html, notice, onButton, show, table, valueOf } from './dom.js';
import { Answer, goTo } from './focus.js';
import { UNKNOWN, count, plural, visible, words } from './format.js';
import { bindKeyControls, refreshKeys, restartWatch, selectMap } from './keys.js';
import { Pager } from './pager.js';

const SHOWN_PARTICIPANTS = 5;

const lists = [
  panel('locks', describeLocks),
  panel('leases', describeLeases),
  panel('maps', describeMaps),
];

const revocation = new Answer('revocation', 'leases');
let usedToken = '';

export function bindCoordinationControls() {
  byId('coordination-group').addEventListener('change', startOver);
  // Leaving the field after a paste reports the same token again, which must not clear the lists under a click.
  byId('token').addEventListener('change', () => valueOf('token') === usedToken || useToken());
  byId('token').addEventListener('input', event => event.inputType === 'insertFromPaste' && useToken());
  onButton('leases', revoke);
  onButton('maps', button => {
    selectMap(button.dataset.map);
    goTo('map');
  });
  bindKeyControls();
}

/** Does not wait for the lists: without a quorum they take seconds to fail, and the other panels must go on. */
export async function refreshCoordination() {
  /** @type {{groups: string[]}} */
  const { groups } = await get('coordination');
  const selected = valueOf('coordination-group');
  byId('coordination').hidden = groups.length === 0;
  show('coordination-group', ...groups.map(group => html('option', {}, group)));
  if (groups.length === 0) return;
  if (valueOf('coordination-group') !== selected) startOver();
  lists.forEach(each => each.refresh());
  refreshKeys();
}

function useToken() {
  usedToken = valueOf('token');
  lists.forEach(each => each.reset());
  restartWatch();
  if (document.activeElement === byId('token')) byId('coordination').scrollIntoView();
}

function startOver() {
  lists.forEach(each => each.reset());
  selectMap('');
  revocation.show();
}

/** @type {(route: string, describe: (rows: any[]) => Element) => {refresh: () => void, reset: () => void}} */
function panel(route, describe) {
  const pager = new Pager(route, load);
  let latestRequest = 0;
  let loading = false;
  let failed = false;
  let denied = false; // rejected credentials are not sent again

  async function load() {
    const request = ++latestRequest;
    loading = true;
    const page = await list(route, { group: valueOf('coordination-group'), ...pager.query() }, valueOf('token'))
      .catch(error => error);
    if (request !== latestRequest) return;
    loading = false;
    denied = page.status === 401 || page.status === 403;
    show(route,
      page instanceof Error ? notice('warn', `Cannot list the ${route}`, page.message) : describe(page[route]));
    pager.show(page.next);
    // A list that fails shrinks to one notice, which must not take the user's place out of view.
    if (page instanceof Error && !failed) document.activeElement.closest('.list')?.scrollIntoView({ block: 'nearest' });
    failed = page instanceof Error;
  }

  return {
    refresh: () => loading || denied || load(),
    reset() {
      show(route);
      pager.reset();
      load();
    },
  };
}

/** @param {import('./api.js').Lock[]} locks */
function describeLocks(locks) {
  return table(locks, 'Nothing is held or awaited.', [
    ['Name', lock => visible(lock.name)],
    ['Kind', lock => words(lock.kind)],
    ['Holder', lock => lines(lock.holders, lock.holderCount, each => participant(lock, each))],
    ['Token', lock => lines(lock.holders, 0, each => each.token), 'number'],
    ['Waiters', lock => lines(lock.waiters, lock.waiterCount, each => participant(lock, each))],
  ]);
}

/**
 * @param {import('./api.js').Participant[]} participants
 * @param {number} total
 * @param {(each: import('./api.js').Participant) => string} describe
 */
function lines(participants, total, describe) {
  const texts = participants.slice(0, SHOWN_PARTICIPANTS).map(describe);
  if (total > texts.length) texts.push(`and ${count(total - texts.length)} more`);
  return texts.length ? html('div', {}, ...texts.map(text => html('div', {}, text))) : UNKNOWN;
}

/** @type {(lock: import('./api.js').Lock, each: import('./api.js').Participant) => string} */
function participant({ kind, capacity }, { client, lease, candidate, shared, permits }) {
  const detail = {
    ELECTION: `as ${visible(candidate)}`,
    READ_WRITE_LOCK: shared ? 'read' : 'write',
    SEMAPHORE: `${count(permits)} of ${plural(capacity, 'permit')}`,
  }[kind];
  return [clientName(client), `lease ${lease}`, ...(detail ? [detail] : [])].join(' · ');
}

/** @param {string} client */
function clientName(client) {
  return client ? visible(client) : '(unnamed)';
}

/** @param {import('./api.js').Lease[]} leases */
function describeLeases(leases) {
  return table(leases, 'There are no leases.', [
    ['Lease', lease => lease.id],
    ['Client', lease => clientName(lease.client)],
    ['TTL (s)', lease => String(lease.ttlMillis / 1000), 'number'],
    ['Holds', lease => count(lease.holding), 'number'],
    ['Waits for', lease => count(lease.waiting), 'number'],
    ['Action', ({ id, client, revoked }) => (revoked ? badge('warn', 'Revoked')
      : html('button', { type: 'button', 'data-lease': id, 'data-client': clientName(client) }, 'Revoke'))],
  ]);
}

/** @param {{name: string, keys: number}[]} maps */
function describeMaps(maps) {
  return table(maps, 'No map has keys.', [
    ['Map', map => visible(map.name)],
    ['Keys', map => count(map.keys), 'number'],
    ['Action', map => html('button', { type: 'button', 'data-map': map.name }, 'Watch keys')],
  ]);
}

/** @param {HTMLButtonElement} button */
async function revoke(button) {
  const { lease, client } = button.dataset;
  const name = `lease ${lease} of ${client}`;
  if (!confirm(`Revoke ${name}? After its TTL, its locks pass on and its keys are deleted.`)) return;
  revocation.show(await post('leases/revoke', { group: valueOf('coordination-group'), lease }, valueOf('token')).then(
    () => notice('good', `Revoked ${name}`, 'It ends when its TTL has passed.'),
    error => notice('bad', error.refused ? `Did not revoke ${name}` : `May have revoked ${name}`, error.message)));
  revocation.reveal(button);
}
