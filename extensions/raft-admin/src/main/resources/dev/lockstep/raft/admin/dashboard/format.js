// Presents the values that several panels show.
import { badge, html } from './dom.js';

export const UNKNOWN = '–';
const WHOLE = new Intl.NumberFormat('en', { maximumFractionDigits: 0 });
const COMPACT = new Intl.NumberFormat('en', { notation: 'compact', maximumSignificantDigits: 3 });

/** @param {number} [value] */
export const count = value => (value == null ? UNKNOWN : WHOLE.format(value));

/** @param {number} [value] */
export const compact = value => (value == null ? UNKNOWN : COMPACT.format(value));

/** @type {(value: number, noun: string) => string} */
export const plural = (value, noun) => `${count(value)} ${noun}${value === 1 ? '' : 's'}`;

/** @param {string} constant a name such as PRE_CANDIDATE */
export const words = constant => constant[0] + constant.slice(1).toLowerCase().replaceAll('_', ' ');

/**
 * Spells out the characters with which a client's text could hide or reorder what is shown.
 * @param {string} text
 */
export const visible = text =>
  text.replace(/[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/gu, each => `\\u${each.codePointAt(0).toString(16).padStart(4, '0')}`);

/** @param {number} value */
export function bytes(value) {
  const power = Math.min(4, Math.floor(Math.log2(Math.max(1, value)) / 10));
  return `${(value / 1024 ** power).toFixed(power ? 1 : 0)} ${['B', 'KiB', 'MiB', 'GiB', 'TiB'][power]}`;
}

/** @param {number} millis since the Unix epoch */
export function time(millis) {
  const date = new Date(millis);
  return date.toDateString() === new Date().toDateString() ? date.toLocaleTimeString() : date.toLocaleString();
}

/** @param {string} group */
export const groupLink = group => html('a', { href: `#${new URLSearchParams({ group })}` }, group);

/**
 * Links to a node's dashboard. The address comes from that node, so other schemes are not linked.
 * @param {import('./api.js').ClusterNode} node
 */
export const nodeLink = ({ node, endpoint, info }) =>
  info && /^https?:\/\//.test(endpoint ?? '') ? html('a', { href: endpoint.replace(/\/?$/, '/') }, node) : node;

/**
 * Returns a replica's fields without the placeholders that it reports after a restart. Until it has loaded its state,
 * it looks like the founder of a new group. Until it hears from a leader, its commit index is that of its snapshot.
 * @type {(replica?: import('./api.js').GroupInfo) => Partial<import('./api.js').GroupInfo>}
 */
export function known(replica) {
  if (!replica || (replica.role === 'FOUNDING' && replica.term === 0 && !replica.fault)) return {};
  const { commit, applied, ...stored } = replica;
  return commit > (replica.leader ? 0 : replica.snapshot) ? replica : stored;
}

/** @param {import('./api.js').GroupInfo} replica */
export function roleBadge(replica) {
  const { role, node, members } = known(replica);
  if (!role) return UNKNOWN;
  if (role === 'LEADER') return badge('accent', 'Leader');
  if (role !== 'FOLLOWER') return badge(role === 'HALTED' ? 'bad' : 'warn', words(role));
  if (members?.witnesses.includes(node)) return badge('plain', 'Witness');
  if (members?.learners.includes(node)) return badge('plain', 'Learner');
  const votes = members?.voters.includes(node) || members?.outgoing.includes(node);
  return badge('plain', votes ? 'Follower' : 'Not a member');
}
