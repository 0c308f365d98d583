// Watches the keys of the selected map. A value is fetched only when the user asks for it.
import { post } from './api.js';
import { byId, html, note, notice, onButton, show, table, valueOf } from './dom.js';
import { Answer } from './focus.js';
import { UNKNOWN, bytes, visible } from './format.js';
import { Pager } from './pager.js';

const WAIT_MILLIS = 5000;

const pager = new Pager('keys', restartWatch);
const answer = new Answer('value', 'keys', () => {
  shownKey = '';
  restartWatch();
});
let map = '';
let shownKey = '';
/** @type {Element | undefined} the button whose value has yet to be shown */
let clicked;

/**
 * The state of the watch. A restart replaces it, so that late responses can be told apart.
 * @type {{busy?: boolean, denied?: boolean, listed?: {afterRevision: string, history: string}}}
 */
let watch = {};

export function bindKeyControls() {
  byId('prefix').addEventListener('change', () => selectMap(map));
  onButton('keys', button => {
    shownKey = button.dataset.key === shownKey ? '' : button.dataset.key;
    clicked = shownKey ? button : undefined;
    restartWatch();
  });
}

/** @param {string} name a map, or the empty string for none */
export function selectMap(name) {
  map = name;
  shownKey = '';
  byId('map').hidden = !map;
  show('map-name', `Keys of ${visible(map)}`);
  show('keys');
  answer.show();
  pager.reset();
  restartWatch();
}

export function restartWatch() {
  watch = {};
  refreshKeys();
}

/** Lists the keys, or waits for a change and lists them again. Rejected credentials are not sent again. */
export async function refreshKeys() {
  const current = watch;
  if (!map || current.busy || current.denied) return;
  current.busy = true;
  const keys = { prefix: valueOf('prefix'), keysOnly: true };
  try {
    if (current.listed) {
      const { changes, revision } = await call('watch', { ...keys, ...current.listed, waitMillis: WAIT_MILLIS });
      current.listed.afterRevision = revision;
      if (changes.length === 0 || current !== watch) return;
    }
    const page = await call('list', { ...keys, ...pager.query() });
    const value = shownKey ? await call('get', { key: shownKey }).then(describeValue, describeFailure) : [];
    if (current !== watch) return;
    current.listed = { afterRevision: page.revision, history: page.history };
    showKeys(describeKeys(page.entries));
    answer.show(...value);
    pager.show(page.next);
    if (clicked) answer.reveal(clicked);
    clicked = undefined;
  } catch (error) {
    if (current !== watch) return;
    current.listed = undefined;
    current.denied = error.status === 401 || error.status === 403;
    showKeys(notice('warn', 'Cannot list the keys', error.message));
    answer.show();
  } finally {
    current.busy = false;
  }
}

/**
 * The map ends the page, so it can scroll to the top of the window only once it has content.
 * @param {Element} content
 */
function showKeys(content) {
  const isFirst = !byId('keys').hasChildNodes();
  show('keys', content);
  if (isFirst && byId('map').contains(document.activeElement)) byId('map').scrollIntoView();
}

/** @type {(operation: string, request: object) => Promise<any>} */
const call = (operation, request) =>
  post(`map/${operation}`, { group: valueOf('coordination-group'), map, ...request }, valueOf('token'));

/** @param {import('./api.js').MapEntry[]} entries */
function describeKeys(entries) {
  return table(entries, 'No key matches.', [
    ['Key', entry => visible(entry.key)],
    ['Revision', entry => entry.modRevision, 'number'],
    ['Lease', entry => entry.lease ?? UNKNOWN, 'number'],
    ['Size', entry => bytes(entry.bytes), 'number'],
    ['Value', ({ key }) => html('button', { type: 'button', 'data-key': key }, key === shownKey ? 'Hide' : 'Show')],
  ]);
}

/** @param {import('./api.js').MapEntry} entry */
const describeValue = ({ key, value, encoding }) => [
  note(`Value of ${visible(key)}${encoding === 'base64' ? ', in Base64' : ''}`),
  html('pre', {}, value.split('\n').map(visible).join('\n')),
];

/** @param {Error} error */
const describeFailure = error => [notice('warn', 'Cannot show the value', visible(error.message))];
