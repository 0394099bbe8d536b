// What the workers have used lately. All curves have the same times, and those of the network the same scale, so workers can be compared.

import { h } from './dom.js';
import { bytes, duration } from './text.js';

const plot = { width: 300, height: 36 };
const leastSpan = 60e3; // milliseconds
const leastTraffic = 1e6; // bytes per second, so that a trickle does not look like load

const peakOf = (samples, name) => samples.reduce((most, s) => Math.max(most, s[name]), 0);

// usageOf returns what each worker with samples uses now, and a function that draws its curves, by its ID.
export function usageOf(usage) {
  const workers = usage.workers.filter((w) => w.samples.length > 0);
  const to = Math.max(...workers.map((w) => Date.parse(w.samples.at(-1).time)));
  const from = Math.min(to - leastSpan, ...workers.map((w) => Date.parse(w.samples[0].time)));
  const network = ['received_bytes_per_second', 'sent_bytes_per_second'];
  const traffic = Math.max(leastTraffic, ...workers.flatMap((w) => network.map((name) => peakOf(w.samples, name))));
  const rate = (n) => `${bytes(n)}/s`;
  return new Map(workers.map(({ id, cores, memory_bytes: memory, samples }) => {
    const now = samples.at(-1);
    const xs = () => samples.map((s) => ((plot.width * (Date.parse(s.time) - from)) / (to - from)).toFixed(1));
    const figure = (title, names, limit, text, caption) => {
      const peak = Math.max(...names.map((name) => peakOf(samples, name)));
      return h('figure', { class: title },
        h('figcaption', null, h('span', null, title), h('span', null, caption)),
        h('svg', { viewBox: `0 0 ${plot.width} ${plot.height}`, preserveAspectRatio: 'none', role: 'img', 'aria-label': `${title} of ${id} over time` },
          names.map((name) => curve(xs(), samples.map((s) => s[name] / Math.max(limit, peak, 1))))),
        h('p', null, h('span', null, `${duration(1000 * (to - from))} ago`), h('span', null, `peak ${text(peak)}`), h('span', null, 'now')));
    };
    const curves = () => h('div', { class: 'curves' },
      figure('processor', ['cpu'], cores, (n) => n.toFixed(1), `${now.cpu.toFixed(1)} of ${cores} core${cores === 1 ? '' : 's'}`),
      figure('memory', ['resident_bytes'], memory, bytes, `${bytes(now.resident_bytes)} of ${bytes(memory)}`),
      figure('network', network, traffic, rate, network.map((name, i) => [h('i'), `${i ? 'out' : 'in'} ${rate(now[name])} `])));
    return [id, { cores, cpu: now.cpu, traffic: now.received_bytes_per_second + now.sent_bytes_per_second, curves }];
  }));
}

// curve draws shares from 0 to 1.
function curve(xs, shares) {
  const points = shares.map((share, i) => `${xs[i]},${(1 + (plot.height - 2) * (1 - share)).toFixed(1)}`).join(' ');
  return h('g', null, h('polygon', { points: `${xs[0]},${plot.height} ${points} ${xs.at(-1)},${plot.height}` }), h('polyline', { points }));
}
