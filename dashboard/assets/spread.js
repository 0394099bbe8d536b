// How a stage's tasks differ: the least, the median and the most, a histogram, and the slowest ones by name.

import { h } from './dom.js';
import { partsOf, workOf } from './graph.js';
import { spread } from './journal.js';
import { bytes, count, duration, several } from './text.js';

const bins = 30;

export function tasks(journal, stage, running) {
  const rows = [['busy', 'time', duration], ['bytes_in', 'read', bytes], ['rows_in', 'rows', count]].map(([column, title, text]) => {
    const s = spread(journal, stage, column);
    return h('tr', null, h('th', { scope: 'row' }, title), h('td', null, text(s.least)), h('td', null, text(s.median)), h('td', null, text(s.most)), h('td', { class: 'wide' }, histogram(s, title, text)));
  });
  const done = spread(journal, stage, 'busy').values.length;
  return [
    h('table', { class: 'spread' },
      h('caption', null, `${several(done, 'finished task')} of stage ${stage.id}, without the time that they waited for memory and a core. Each bar is how many tasks took so much.`),
      h('thead', null, h('tr', null, h('td', null), ...['least', 'median', 'most'].map((t) => h('th', { scope: 'col' }, t)), h('th', { scope: 'col', class: 'wide' }, 'spread'))),
      h('tbody', null, rows)),
    slowest(journal, stage, running),
  ];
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

const listed = 5;

function slowest(journal, stage, running) {
  const c = journal.column;
  const first = [];
  for (const a of [...running, ...stage.attempts]) {
    if (first.length < listed || a[c.time] > first[first.length - 1][c.time]) {
      first.push(a);
      first.sort((x, y) => y[c.time] - x[c.time]);
      first.length = Math.min(first.length, listed);
    }
  }
  if (first.length === 0) return null;
  const failed = stage.attempts.filter((a) => a[c.outcome] === 'failed' && !first.includes(a)).slice(-3); // they may have been fast
  return h('div', { class: 'scroll' }, h('table', { class: 'slowest' },
    h('caption', null, `Its slowest attempts${failed.length > 0 ? ', and the latest that failed' : ''}`),
    h('thead', null, h('tr', null, ['task', 'worker', 'time', 'where the time went', 'read', 'rows', 'outcome'].map((t) => h('th', { scope: 'col' }, t)))),
    h('tbody', null, [...first, ...failed].map((a) => h('tr', null,
      h('td', { 'data-title': 'task' }, a[c.task]), h('td', { 'data-title': 'on' }, a[c.worker] || 'this process'), h('td', null, duration(a[c.time])), h('td', null, where(journal, a)),
      h('td', { 'data-title': 'read' }, a[c.bytes_in] > 0 && bytes(a[c.bytes_in])), h('td', { 'data-title': 'rows' }, a[c.rows_in] > 0 && count(a[c.rows_in])), h('td', { class: a[c.outcome] }, outcome(journal, a)))))));
}

// where says where the time of an attempt went.
export function where(journal, a) {
  const c = journal.column;
  const sum = { time: a[c.time], wait: a[c.wait], read: a[c.read], spill: a[c.spill], write: a[c.write] };
  if (sum.wait + sum.read + sum.spill + sum.write === 0) return '';
  sum.work = workOf(sum);
  return partsOf(journal.stages[a[c.stage]]).filter(([part]) => sum[part] >= 0.02 * sum.time).map(([part, name]) => `${name} ${duration(sum[part])}`.replaceAll(' ', '\u00a0')).join(', ');
}

const outcomes = { running: 'still running', ok: 'done', failed: 'failed', lost: 'lost with its worker', stopped: 'not needed: another attempt won', unfinished: 'still running when the job ended' };

export function outcome(journal, a) {
  const c = journal.column;
  if (a[c.outcome] === 'ok' && !journal.counts(a)) return 'done, but its output was lost: the task ran again';
  return (outcomes[a[c.outcome]] ?? a[c.outcome]) + (a[c.error] ? `: ${a[c.error].split('\n')[0]}` : '');
}
