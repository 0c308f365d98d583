// Past faults, snapshot transfers and elections.
import { badge, html, note, show, table } from './dom.js';
import { UNKNOWN, bytes, count, groupLink, plural, time } from './format.js';

/** @param {import('./api.js').ClusterInfo} cluster */
export function showEvents({ nodes, elections }) {
  const faults = nodes
    .flatMap(({ node, info }) => (info?.faults ?? []).map(fault => ({ ...fault, node })))
    .filter(fault => !fault.active)
    .sort((a, b) => b.atMillis - a.atMillis)
    .map(fault => describeFault(fault, fault.node));
  show('faults', ...(faults.length ? faults : [note('No responding node reports one.')]));

  show('transfers', table(nodes.flatMap(node => node.info?.snapshotTransfers ?? []), 'None in progress.', [
    ['Group', transfer => groupLink(transfer.group)],
    ['Nodes', transfer => `${transfer.from} → ${transfer.to}`],
    ['Progress', ({ group, to, transferredBytes, totalBytes }) =>
      html('progress', { value: transferredBytes, max: totalBytes, 'aria-label': `${group} to ${to}` })],
    ['Received', transfer => `${bytes(transfer.transferredBytes)} of ${bytes(transfer.totalBytes)}`],
  ]));

  show('elections', table(elections, 'None observed.', [
    ['Time', election => time(election.atMillis)],
    ['Group', election => groupLink(election.group)],
    ['Term', election => count(election.term), 'number'],
    ['Leader', election => election.leader],
    ['Previous', election => election.previousLeader ?? UNKNOWN],
  ]));
}

/** @type {(fault: import('./api.js').FaultInfo, node: string) => Element} */
export function describeFault({ code, group, message, remedy, active, atMillis, times }, node) {
  const extent = active ? `active in ${plural(times, 'group')}` : `${plural(times, 'time')}, last ${time(atMillis)}`;
  return html('div', { class: 'fault' },
    html('p', {}, badge(active ? 'bad' : 'plain', code), ` on ${node} · ${extent}`,
      ...(group ? [' · ', groupLink(group)] : [])),
    html('p', {}, message),
    note(`Remedy: ${remedy}`));
}
