// Line charts of the samples taken since the page was opened.
import { byId, html, show, svg } from './dom.js';
import { compact } from './format.js';

/** @typedef {{at: number, rate?: number, p50?: number, p99?: number}} Sample */
/** @typedef {{key: keyof Sample, label: string, tone: import('./dom.js').Tone}} Series */

const SPANS_MILLIS = [30_000, 60_000, 120_000, 300_000];
const MAX_GAP_MILLIS = 8000;
const PLOT = { left: 42, top: 12, bottom: 122, height: 142 };

/** @type {Sample[]} */
let samples = [];

/** @type {Map<string, {boot: number, number?: number}>} the latest second of each node that is in a sample */
const sampled = new Map();

/** @param {import('./api.js').ClusterInfo} cluster */
export function addSample({ nodes, groups }) {
  const at = Date.now();
  const byNode = nodes.filter(node => node.info).map(newSeconds);
  /** @param {'commitP50Millis' | 'commitP99Millis'} field */
  const slowest = field => byNode.flat().flatMap(second => second[field] ?? []).sort((a, b) => b - a)[0];
  const rate = byNode.flatMap(seconds => seconds.map(({ committed }) => committed / seconds.length))
    .reduce((sum, part) => sum + part, 0);
  samples = samples.filter(sample => sample.at < at && at - sample.at <= SPANS_MILLIS.at(-1));
  // Only leaders count commits, so the figures are unknown if a node that did not respond may lead a group.
  const led = nodes.reduce((sum, { info }) => sum + (info?.leading ?? 0), 0);
  const known = led >= groups || nodes.every(node => node.info);
  samples.push(known ? { at, rate, p50: slowest('commitP50Millis'), p99: slowest('commitP99Millis') } : { at });
}

/**
 * Returns a node's seconds since the previous sample. Polls are over a second apart, so the latest alone would miss
 * bursts.
 * @type {(node: import('./api.js').ClusterNode) => import('./api.js').Second[]}
 */
function newSeconds({ node, info: { boot, activity } }) {
  const [latest, ...earlier] = activity.recent;
  const before = sampled.get(node);
  sampled.set(node, { boot, number: latest.number });
  return [latest, ...earlier.filter(({ number }) => before?.boot === boot && number > before.number)];
}

export function showCharts() {
  if (samples.length === 0) return;
  draw('throughput', [{ key: 'rate', label: 'entries/s', tone: 'accent' }]);
  draw('latency', [
    { key: 'p50', label: 'median', tone: 'accent' },
    { key: 'p99', label: 'p99 (dashed)', tone: 'second' },
  ]);
}

/** @type {(id: string, series: Series[]) => void} */
function draw(id, series) {
  const { left, top, bottom, height } = PLOT;
  const right = byId(id).clientWidth - 2;
  const last = samples.at(-1);
  const span = SPANS_MILLIS.find(millis => millis >= last.at - samples[0].at);
  const values = series.flatMap(({ key }) => samples.flatMap(sample => sample[key] ?? []));
  const peak = values.length ? Math.max(...values) : undefined;
  const limit = roundUp(peak || 1);
  /** @param {number} at */
  const x = at => right - ((right - left) * (last.at - at)) / span;
  /** @param {number} value */
  const y = value => bottom - ((bottom - top) * value) / limit;

  const grid = [0, limit / 2, limit].flatMap(value => [
    svg('line', { x1: left, x2: right, y1: y(value), y2: y(value) }),
    svg('text', { x: left - 8, y: y(value) + 4, 'text-anchor': 'end' }, compact(value)),
  ]);
  const times = ['end', 'middle', 'start'].map((anchor, index) => {
    const age = (span * index) / 2;
    const label = age ? `−${age / 1000} s` : 'latest';
    return svg('text', { x: x(last.at - age), y: height - 3, 'text-anchor': anchor }, label);
  });
  const lines = series.map(({ key, tone }) => {
    const steps = samples.map((sample, index) => {
      if (sample[key] == null) return '';
      const before = samples[index - 1];
      const point = `${x(sample.at)} ${y(sample[key])}`;
      // Missing data leaves a gap. "h0" draws an isolated sample as a dot.
      return before?.[key] != null && sample.at - before.at <= MAX_GAP_MILLIS ? `L${point}` : `M${point}h0`;
    });
    return svg('path', { class: tone, d: steps.join('') });
  });
  const legend = series.map(({ key, label, tone }) =>
    html('span', { class: tone }, html('strong', {}, compact(last[key])), ` ${label}`));
  const summary = `Chart of ${id} over ${span / 1000} seconds, with a peak of ${compact(peak)}`;
  show(id,
    html('p', { class: 'legend muted' }, ...legend),
    svg('svg', { width: '100%', height, role: 'img', 'aria-label': summary }, ...grid, ...times, ...lines));
}

/** @param {number} value */
function roundUp(value) {
  const unit = 10 ** Math.floor(Math.log10(value));
  return unit * ([1, 2, 3, 4, 6, 8].find(step => step * unit >= value) ?? 10);
}
