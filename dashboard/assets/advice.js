// What to do about a slow job, said only where its figures prove it. Each piece of advice has the stage that it is about.

import { callRate, callsOf, concurrencyOf } from './calls.js';
import { busy, figures, sorted, spread } from './journal.js';
import { bytes, count, duration, percent, several } from './text.js';

// matters is the share of the job's time from which something is worth a word.
const matters = 0.1;

// noise is by how many microseconds equal tasks may differ, as processes start and share the cores.
const noise = 5e5;

// advise looks at a job's journal, at the attempts that are running now, and at the master's answer if there is one.
export function advise(journal, running, status) {
  const c = journal.column;
  const total = journal.ended?.at ?? running.reduce((latest, a) => Math.max(latest, a[c.start] + a[c.time]), journal.latest);
  if (!journal.job || total <= 0) return [];
  const facts = computing(journal).map((stage) => factsOf(journal, stage, total, [...running, ...journal.unfinished]));
  const cores = Math.max(journal.ended?.job.parallelism ?? 0, atOnce(journal));
  const worker = slowWorker(journal, total);
  const waits = (f) => [oneFile(f) ?? oneKey(f) ?? unevenly(f) ?? (worker?.stage === f.stage.id ? null : slowTask(f)), fewTasks(f, cores)];
  const folds = (f) => (oneKey(f) ? null : grouped(f)); // the advice about a key says the same
  const calls = journal.stages.filter(concurrencyOf).flatMap((stage) => boundOfCalls(stage, callsOf(journal, stage, status), total));
  return [...calls, ...facts.flatMap(waits), worker, spilled(facts), ...facts.map(folds)].filter(Boolean); // first what the job has waited for
}

// computing returns the stages that make no calls. The time of the others says nothing about their input, their workers or the cores.
const computing = (journal) => journal.stages.filter((stage) => !concurrencyOf(stage));

// boundOfCalls says what keeps a stage from making its calls faster: a rate limit, errors, or else its concurrency.
function boundOfCalls(stage, calls, total) {
  if (calls.time < Math.max(2 * matters * total, 4 * noise)) return [];
  const concurrency = concurrencyOf(stage);
  const limited = calls.limit_wait_nanos / 1000 > matters * calls.time * Math.min(concurrency, Math.max(calls.started, 1));
  const retries = calls.retried > matters * calls.started;
  return [
    limited && { kind: 'limit', text: `A rate limit bounds the calls of stage ${stage.id} to ${callRate(calls)}: a call waits ${duration(calls.meanWait)} on average for a limit, or for a pause that the service asked for. More concurrency or more workers will not help. Raise the limit if the service allows it, or run fewer jobs that share it.` },
    retries && { kind: 'retries', text: `${percent(calls.retried / calls.started)} of the calls of stage ${stage.id} are retries after an error, and each waits before it starts. If the service is overloaded, set a lower rate limit or concurrency. If calls time out, give them more time.` },
    !limited && !retries && calls.started > 2 * concurrency && { kind: 'concurrency', text: `Stage ${stage.id} makes at most ${several(concurrency, 'call')} at a time, which answer ${callRate(calls)} and hardly wait for a rate limit. If the service can take more and the cores are not busy, raise the concurrency of ${by(stage.operators[0])}.` },
  ].filter(Boolean).map((advice) => ({ stage: stage.id, ...advice }));
}

// factsOf describes a stage. Its slowest attempt may be one of those that have not finished (open), and then the most time is that so far.
function factsOf(journal, stage, total, unfinished) {
  const c = journal.column;
  const sum = figures(journal, stage);
  const { values, median, most } = spread(journal, stage, 'busy');
  const f = { journal, stage, sum, total, times: { done: values.length, median, most }, slowest: null, open: false, share: (stage.loop ? sum.time / Math.max(stage.together, 1) : sum.last - sum.first) / total };
  for (const a of stage.attempts) {
    if (journal.counts(a) && busy(journal, a) === most) f.slowest = a;
  }
  const waited = spread(journal, stage, 'time').most; // an open attempt may have waited for the core of any other one
  for (const a of unfinished) {
    const winner = stage.winners[a[c.task]];
    const time = a[c.time] - waited;
    if (a[c.stage] !== stage.id || (winner && journal.counts(winner)) || a[c.rows_in] === 0 || time <= Math.max(f.times.most, noise)) continue;
    Object.assign(f, { slowest: a, open: true, times: { ...f.times, most: time }, share: Math.max(f.share, a[c.time] / total) });
  }
  return f;
}

// took says how long the slowest attempt of a stage took.
const took = ({ journal, open, slowest, times }) => (open ? `has not finished after ${duration(slowest[journal.column.time])}` : `took ${duration(times.most)}`);

// lags tells whether the job waits for the slowest task of a stage. Small tasks finish first, so the median counts only when half of them have.
const lags = ({ stage, times, total }) => stage.tasks > 1 && 2 * times.done >= stage.tasks && times.most > 2 * times.median && times.most - times.median > matters * total;

const by = (operator) => (operator.site ? `${operator.op} (${operator.site})` : operator.op);

const source = (stage) => stage.operators[0]?.kind === 'source';

// oneFile: one task reads a compressed file from its beginning to its end, and the stage waits for it.
function oneFile(f) {
  const { stage, times, total } = f;
  if (!stage.whole || times.most < matters * 2 * total || (stage.tasks > 1 && !lags(f))) return null;
  const text = `One task reads ${stage.whole.file} (${bytes(stage.whole.bytes)}) alone, and ${took(f)}. A compressed file can't be divided, nor can a JSON wrapper: store it as several files, or as Parquet.`;
  return { stage: stage.id, kind: 'file', text };
}

// inputsOf returns the exchanges that a stage reads, with what is known of their keys.
export function inputsOf(journal, stage) {
  const first = stage.operators[0];
  const ids = first?.kind === 'join' ? first.inputs : first?.kind === 'exchange' ? [first.id] : [];
  return ids.map((id) => ({ operator: journal.operators.get(id), key: journal.keys.get(id) }));
}

// oneKey: many records have the same key, so one task gets them all.
function oneKey(f) {
  const heavy = inputsOf(f.journal, f.stage).find(({ operator, key }) => key && !operator.combines);
  const alone = f.stage.tasks === 1 && f.share > 2 * matters && heavy?.key.share > 0.4;
  if (!heavy || !(lags(f) || alone)) return null;
  const slow = f.stage.tasks > 1 ? `, and ${took(f)}; the median of the stage is ${duration(f.times.median)}` : '';
  const text = `${percent(heavy.key.share)} of the records have the key “${heavy.key.key}”. One task gets all of them${slow}. If they can be folded, use Reduce, Aggregate or Count in place of ${by(heavy.operator)}: they fold before the shuffle. Otherwise add something to the key that divides its records.`;
  return { stage: f.stage.id, kind: 'key', text };
}

// unevenly: one task has much more to read than the others.
function unevenly(f) {
  const c = f.journal.column;
  const sizes = spread(f.journal, f.stage, 'bytes_in');
  if (!lags(f) || source(f.stage) || f.slowest[c.bytes_in] < 2 * sizes.median) return null;
  const text = `Task ${f.slowest[c.task]} reads ${bytes(f.slowest[c.bytes_in])}, ${times(f.slowest[c.bytes_in] / Math.max(sizes.median, 1))} as much as the median, and the job waits for it. Some keys have many more records than others: a key with more parts divides them.`;
  return { stage: f.stage.id, kind: 'skew', text };
}

// slowTask: one task takes much longer than the others, though it has not read much more.
function slowTask(f) {
  const c = f.journal.column;
  const sizes = spread(f.journal, f.stage, 'bytes_in');
  if (!lags(f) || f.times.most - f.times.median < noise || f.slowest[c.bytes_in] > 2 * sizes.median) return null;
  const place = f.slowest[c.worker] && ` on worker ${f.slowest[c.worker]}`;
  const text = `Task ${f.slowest[c.task]}${place} ${took(f)}, though it has not read much more than the others, whose median is ${duration(f.times.median)}. Look at what your functions do with its records${place && ', and at what else ran on that machine'}.`;
  return { stage: f.stage.id, kind: 'task', text };
}

const times = (x) => (x < 10 ? `${x.toFixed(1)} times` : `${count(Math.round(x))} times`);

// atOnce returns how many attempts ran at the same time.
function atOnce(journal) {
  const c = journal.column;
  const ran = journal.attempts.filter((a) => a[c.outcome] === 'ok' && !concurrencyOf(journal.stages[a[c.stage]])); // the others may only have waited
  const begins = sorted(ran, (a) => a[c.start] + a[c.wait]);
  const ends = sorted(ran, (a) => a[c.start] + a[c.time]);
  let most = 0;
  for (let began = 0, ended = 0; began < begins.length; began++) {
    while (ends[ended] <= begins[began]) ended++;
    most = Math.max(most, began + 1 - ended);
  }
  return most;
}

// fewTasks: cores have nothing to do because the stage has too few tasks.
function fewTasks({ stage, share, total }, cores) {
  if (source(stage) || stage.together === 0 || stage.together > cores / 2 || share < 2 * matters || share * total < 1e6) return null;
  const text = `Stage ${stage.id} has ${stage.together === 1 ? 'one task' : `${stage.together} tasks`}, but ${cores} could run at a time. Make more partitions: --partitions ${2 * cores}.`;
  return { stage: stage.id, kind: 'tasks', text };
}

// spilled: the data did not fit into the memory of the tasks. It names the stage that wrote the most. What a stage sends on may be written to the disk,
// too, which costs little: that is left out.
function spilled(facts) {
  const own = ({ sum }) => sum.spilled - 1.05 * sum.shuffled;
  const f = facts.filter((x) => x.share >= matters && own(x) > 0.2 * x.sum.bytesIn && own(x) > 0).sort((a, b) => own(b) - own(a))[0];
  if (!f) return null;
  const { journal, stage, sum } = f;
  const remedy = stage.attempts[0][journal.column.worker] ? 'Give the workers more memory (their --memory), or run fewer jobs at a time' : 'Give the job more memory (--memory)';
  const text = `The tasks of stage ${stage.id} had too little memory, at most ${bytes(sum.peak)} each: they wrote ${bytes(own(f))} to the disk, and waited for it ${percent(sum.spill / (sum.time - sum.wait))} of their time. ${remedy}.`;
  return { stage: stage.id, kind: 'memory', text };
}

// grouped: all values of a key cross the shuffle, and little comes out.
function grouped(f) {
  const group = inputsOf(f.journal, f.stage).find(({ operator }) => operator.op === 'GroupByKey')?.operator;
  const moved = f.stage.after.reduce((n, id) => n + figures(f.journal, f.journal.stages[id]).time, 0);
  const all = f.journal.stages.reduce((n, s) => n + figures(f.journal, s).time, 0);
  if (!group || f.sum.rowsIn < 20 * f.sum.rowsOut || f.sum.rowsIn < 1e5 || f.sum.time + moved < 2 * matters * all) return null;
  const text = `${by(group)} sends ${count(f.sum.rowsIn)} records through the shuffle, and ${count(f.sum.rowsOut)} come out. If its function adds them up, counts them or keeps a few, use Reduce, Aggregate or Count, which fold most of them before the shuffle.`;
  return { stage: f.stage.id, kind: 'fold', text };
}

// slowWorker: one worker takes much longer than the others for the same work.
function slowWorker(journal, total) {
  const c = journal.column;
  let worst = null;
  for (const stage of computing(journal)) {
    const perWorker = new Map();
    const usual = [[c.rows_in, spread(journal, stage, 'rows_in').median], [c.bytes_in, spread(journal, stage, 'bytes_in').median]].filter(([, n]) => n > 0);
    // A task with more input than usual may take longer by as much. An attempt that was stopped has no figures, but the one that won has.
    const larger = (a) => usual.reduce((most, [at, n]) => Math.max(most, (stage.winners[a[c.task]] ?? a)[at] / n), 1);
    for (const a of stage.attempts) {
      if ((a[c.outcome] !== 'ok' && a[c.outcome] !== 'stopped') || !a[c.worker]) continue;
      if (!perWorker.has(a[c.worker])) perWorker.set(a[c.worker], []);
      perWorker.get(a[c.worker]).push(busy(journal, a) / larger(a));
    }
    if (perWorker.size < 2) continue;
    const medians = [...perWorker].map(([worker, list]) => {
      const own = sorted(list, Number);
      return { worker, mine: median(own), most: own.at(-1), ran: own.length };
    });
    const slow = medians.reduce((a, b) => (b.mine > a.mine ? b : a));
    if (slow.ran < 2) continue; // it may be the task
    const others = median(sorted([].concat(...[...perWorker].map(([worker, list]) => (worker === slow.worker ? [] : list))), Number));
    const cost = slow.most - others;
    if (slow.mine > 2 * others && cost > Math.max(matters * total, noise) && cost > (worst?.cost ?? 0)) worst = { ...slow, others, cost, stage: stage.id };
  }
  if (!worst) return null;
  const text = `Worker ${worst.worker} is slow: a task of stage ${worst.stage} takes ${duration(worst.mine)} there, and ${duration(worst.others)} on the other workers. Look at what else runs on its machine, and at its disk.`;
  return { stage: worst.stage, kind: 'worker', text };
}

// median returns the lower of two middle values in order, so that one slow task of two proves nothing.
const median = (values) => values[(values.length - 1) >> 1] ?? 0;
