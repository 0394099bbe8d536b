// How a stage's tasks differ: the least, the median and the most, and a histogram.

import { h } from './dom.js';
import { partsOf, workOf } from './graph.js';
import { spread, waitOf } from './journal.js';
import { bytes, count, duration, several } from './text.js';

const bins = 30;

export function spreadTable(journal, stage) {
  const rows = [['busy', 'time', duration], ['bytes_in', 'read', bytes], ['rows_in', 'rows', count]].map(([column, title, text]) => {
    const s = spread(journal, stage, column);
    return h('tr', null, h('th', { scope: 'row' }, title), h('td', null, text(s.least)), h('td', null, text(s.median)), h('td', null, text(s.most)), h('td', { class: 'wide' }, histogram(s, title, text)));
  });
  const done = spread(journal, stage, 'busy').values.length;
  return done > 0 && h('table', { class: 'spread' },
    h('caption', null, `${several(done, 'finished task')} of stage ${stage.id}, without the time that they waited for memory and a core. Each bar counts the tasks in one range.`),
    h('thead', null, h('tr', null, h('td', null), ...['least', 'median', 'most'].map((t) => h('th', { scope: 'col' }, t)), h('th', { scope: 'col', class: 'wide' }, 'spread'))),
    h('tbody', null, rows));
}

function histogram({ values, least, most, median }, title, text) {
  if (values.length < 2 || most === least) return null;
  const heights = new Array(bins).fill(0);
  for (const v of values) heights[Math.min(bins - 1, Math.floor(((v - least) / (most - least)) * bins))]++;
  const highest = Math.max(...heights);
  const label = `${title}: ${heights.map((n, i) => (n ? `${n} up to ${text(least + ((i + 1) * (most - least)) / bins)}` : '')).filter(Boolean).join(', ')}`;
  return h('svg', { class: 'histogram', viewBox: `0 0 ${bins * 8} 32`, preserveAspectRatio: 'none', role: 'img', 'aria-label': label },
    heights.map((n, i) => n > 0 && h('rect', { x: i * 8, y: 32 - Math.max(2, (32 * n) / highest), width: 7, height: Math.max(2, (32 * n) / highest) })),
    h('line', { x1: ((median - least) / (most - least)) * bins * 8, x2: ((median - least) / (most - least)) * bins * 8, y1: 0, y2: 32 }));
}

// where says where the time of an attempt went.
export function where(journal, a) {
  const c = journal.column;
  const sum = { time: a[c.time], wait: waitOf(journal, a), read: a[c.read], spill: a[c.spill], write: a[c.write] };
  if (sum.wait + sum.read + sum.spill + sum.write === 0) return '';
  sum.work = workOf(sum);
  return partsOf(journal.stages[a[c.stage]]).filter(([part]) => sum[part] >= 0.02 * sum.time).map(([part, name]) => `${name} ${duration(sum[part])}`.replaceAll(' ', '\u00a0')).join(', ');
}

const outcomes = { pending: 'not begun', running: 'still running', ok: 'done', failed: 'failed', lost: 'lost with its worker', stopped: 'not needed: another attempt won', unfinished: 'still running when the job ended' };

export function outcome(journal, a) {
  const c = journal.column;
  if (a[c.outcome] === 'ok' && !journal.counts(a)) return 'done, but its output was lost: the task ran again';
  return (outcomes[a[c.outcome]] ?? a[c.outcome]) + (a[c.error] ? `: ${a[c.error].split('\n')[0]}` : '');
}
