// Polls the node that served the page, and says when the page is no longer current.
import { get } from './api.js';
import { addSample, showCharts } from './charts.js';
import { bindCoordinationControls, refreshCoordination } from './coordination.js';
import { refreshDetail } from './detail.js';
import { byId, notice, show } from './dom.js';
import { showEvents } from './events.js';
import { findings, refreshFindings, showFindings } from './findings.js';
import { avoidPinnedBoxes } from './focus.js';
import { nodeLink, time } from './format.js';
import { bindGroupControls, refreshGroups } from './groups.js';
import { showNodes, verdict } from './nodes.js';

const POLL_MILLIS = 1000;
const STALE_MILLIS = 6000;
const HIDDEN_POLL_MILLIS = 5000;
/** A browser may run a hidden tab's timers only once a minute. */
const HIDDEN_STALE_MILLIS = 90_000;

/** @type {import('./api.js').ClusterInfo | undefined} */
let cluster;
let updatedAt = 0;
let askedAt = 0;
let failure = '';
let paused = false;
let hadQuorums = true;

async function poll() {
  if (!paused && (!document.hidden || Date.now() - askedAt >= HIDDEN_POLL_MILLIS)) {
    askedAt = Date.now();
    try {
      await refresh();
    } catch (error) {
      failure = error.message;
    }
  }
  showFreshness();
  setTimeout(poll, POLL_MILLIS);
}

async function refresh() {
  const response = await get('cluster');
  if (paused) return;
  // A leadership transfer leaves a group without a leader for a moment, so the next poll must confirm a lost quorum.
  const hasQuorums = response.unavailableGroups === 0;
  if (!cluster || hasQuorums || !hadQuorums) cluster = response;
  hadQuorums = hasQuorums;
  show('cluster', cluster.cluster);
  showHealth();
  refreshFindings(cluster).then(() => paused || showHealth()); // a slow node must not delay the page
  showEvents(cluster);
  addSample(response);
  showCharts();
  updatedAt = Date.now();
  failure = '';
  showFreshness();
  // A hidden tab only keeps its title current, and must not keep a coordination group from becoming quiescent.
  if (document.hidden) return;
  await Promise.all([refreshGroups(cluster), refreshDetail(), refreshCoordination()]);
}

function showHealth() {
  showNodes(cluster, findings());
  showFindings();
  showTitle();
}

function showTitle() {
  document.title = [describeState(), cluster?.cluster, 'Lockstep'].filter(Boolean).join(' · ');
}

function describeState() {
  if (paused) return 'Paused';
  if (failure) return 'Not responding';
  if (!cluster) return '';
  return isStale() ? 'Stale' : verdict(cluster, findings())[1].split(':')[0];
}

const isStale = () => Date.now() - updatedAt > (document.hidden ? HIDDEN_STALE_MILLIS : STALE_MILLIS);

function showFreshness() {
  const warnings = describeStaleness();
  show('connection', ...warnings);
  document.body.classList.toggle('stale', warnings.length > 0 && !paused);
  if (cluster) show('updated', `Seen from ${cluster.node} · updated ${time(updatedAt)}`);
  showTitle();
}

function describeStaleness() {
  if (!cluster) return failure ? [notice('bad', 'Cannot load the cluster', `Retrying (${failure}).`)] : [];
  const age = `The data below is from ${time(updatedAt)}.`;
  if (paused) return [notice('plain', 'Paused', age)];
  if (failure) {
    const others = cluster.nodes.filter(({ node }) => node !== cluster.node).map(nodeLink)
      .filter(link => link instanceof Element);
    return [notice('bad', `Node ${cluster.node} is not responding`, `${age} Retrying (${failure}).`,
      ...(others.length ? [' The cluster may still be available. Try another node:', ...others] : []))];
  }
  return isStale() ? [notice('warn', 'The data is stale', `${age} Waiting for node ${cluster.node}.`)] : [];
}

byId('pause').addEventListener('click', () => {
  paused = !paused;
  show('pause', paused ? 'Resume' : 'Pause');
  showFreshness();
});
addEventListener('hashchange', refreshDetail);
addEventListener('resize', showCharts);
avoidPinnedBoxes();
bindGroupControls();
bindCoordinationControls();
// A request that hangs must not keep old data looking current.
setInterval(showFreshness, POLL_MILLIS);
poll();
