// Stages that call a service. They read all their requests at once and then wait, so their progress is the share that is answered.

import { h } from './dom.js';
import { elapsed } from './journal.js';
import { count, duration } from './text.js';

// concurrencyOf returns the most calls that a stage has in flight, or 0 if it makes none.
export const concurrencyOf = (stage) => stage.operators[0]?.concurrency ?? 0;

// callsOf adds up the calls of the attempts of a stage that count or have not finished. status is the master's answer, or null.
export function callsOf(journal, stage, status) {
  const c = journal.column;
  const sum = { done: 0, reused: 0, failed: 0, started: 0, retried: 0, in_flight: 0, limit_wait_nanos: 0, requests: 0, time: elapsed(journal, stage, status) };
  const add = (rows, calls) => {
    sum.requests += rows;
    for (const [name, n] of Object.entries(calls ?? {})) sum[name] += n;
  };
  const live = status?.state === 'running' && status.stages.find((s) => s.id === stage.id);
  const attempts = stage.attempts.filter((a) => journal.counts(a) || a[c.outcome] === 'unfinished');
  if (live) add(live.metrics.rows_in, live.metrics.calls);
  else for (const a of attempts) add(a[c.rows_in], a[c.calls]);
  const called = sum.done + sum.failed; // saved results come all at once, so only these tell the rate
  const answered = called + sum.reused;
  const begun = live ? live.completed + live.running : attempts.length;
  const all = sum.requests * Math.max(1, stage.tasks / Math.max(begun, 1)); // tasks that have not begun have about as many as the others
  return {
    ...sum, answered, share: answered / Math.max(all, 1), meanWait: sum.limit_wait_nanos / 1000 / Math.max(sum.started, 1),
    left: live && called > 0 ? (sum.time * (all - answered)) / called : 0,
  };
}

// callRate says how many requests a stage's calls have answered in a unit of time.
function callRate({ done, failed, time }) {
  const rate = (done + failed) / Math.max(time / 1e6, 0.001);
  return rate > 0 && rate < 10 ? `${count(60 * rate)}/min` : `${count(rate)}/s`;
}

// callsTable has a row for each stage with calls that has begun.
export function callsTable(journal, status) {
  const stages = journal.stages.filter((s) => concurrencyOf(s) > 0 && s.tasks > 0);
  if (stages.length === 0) return null;
  const number = (name) => (calls) => calls[name].toLocaleString('en');
  const live = status?.state === 'running';
  const columns = [
    ...['requests', 'done', 'reused', 'failed', 'retried'].map((name) => [name, number(name)]),
    live && ['in flight', (calls, stage) => `${number('in_flight')(calls)} of ${concurrencyOf(stage).toLocaleString('en')}`],
    ['rate', callRate],
    ['mean wait for limits', (calls) => duration(calls.meanWait)],
    live && ['time left', (calls) => (calls.left > 0 ? duration(calls.left) : '–')],
  ].filter(Boolean);
  const row = (stage, calls) => h('tr', null, h('th', { scope: 'row' }, stage.id, ' ', h('code', null, stage.operators[0].site ?? '')), columns.map(([, cell]) => h('td', null, cell(calls, stage))));
  return h('section', null, h('h2', null, 'Calls'), h('div', { class: 'scroll' }, h('table', null,
    h('thead', null, h('tr', null, ['stage', ...columns.map(([title]) => title)].map((t) => h('th', { scope: 'col' }, t)))),
    h('tbody', null, stages.map((s) => row(s, callsOf(journal, s, status)))))));
}
