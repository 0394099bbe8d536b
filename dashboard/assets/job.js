// The page of one job. It shows what the journal says, and what the master knows of a job that is still running.

import { advise, inputsOf } from './advice.js';
import { callsTable, concurrencyOf } from './calls.js';
import { h, inPlaces } from './dom.js';
import { graph, parts } from './graph.js';
import { elapsed, figures, runningAttempts } from './journal.js';
import { LogsView } from './logs.js';
import { loops } from './loops.js';
import { outcome, tasks, where } from './spread.js';
import { ago, bytes, count, day, duration, moment, percent, several } from './text.js';
import { Timeline } from './timeline.js';

const adviceShare = 0.01; // of the time
const advicePause = 10000; // milliseconds, at most

export class JobView {
  constructor(journal, redraw) {
    this.journal = journal;
    this.redraw = redraw;
    this.status = null; // the master's latest answer; null in a report
    this.logs = { lines: [], dropped: 0 }; // from the master; a report has them in its journal
    this.logsView = new LogsView(redraw);
    this.stage = null; // that the user has chosen
    this.pointed = null; // the attempt under the pointer
    this.actions = []; // buttons
    this.advised = { of: null, seen: '', ended: false, list: null, until: 0 };
    this.advising = false;
    this.partial = false; // some of what happened is missing
  }

  // advice returns the latest advice; null before the first one. It is computed after what has changed was drawn. For a large job that takes a while, so
  // it is done seldom.
  advice() {
    const { journal, status, advised } = this;
    const seen = `${journal.attempts.length} ${status?.seconds}`;
    const stale = advised.of !== journal || Boolean(journal.ended) !== advised.ended || (seen !== advised.seen && performance.now() > advised.until);
    if (stale && !this.advising) {
      this.advising = true;
      const running = this.running();
      requestAnimationFrame(() => setTimeout(() => {
        const began = performance.now();
        const list = advise(journal, running, status);
        this.advising = false;
        this.advised = { of: journal, seen, ended: Boolean(journal.ended), list, until: began + Math.min((performance.now() - began) / adviceShare, advicePause) };
        this.redraw();
      }));
    }
    return advised.list;
  }

  render() {
    const { journal, status } = this;
    const job = status ?? journal.ended?.job;
    const begin = journal.job;
    if (!begin && !job) return [h('p', { class: 'hint' }, 'Nothing is known of this job yet.')];
    const state = job?.state ?? 'running';
    const submitted = new Date(begin?.submitted ?? job.submitted);
    const took = job ? job.seconds * 1e6 : journal.latest;
    const logs = journal.logs.length > 0 ? journal.logs : this.logs.lines;
    return inPlaces([
      h('header', { class: 'title' },
        h('h1', null, begin?.name ?? job.name, ' ', h('span', { class: `state ${state}` }, state)),
        h('p', null, h('code', null, begin?.id ?? job.id), (begin?.user ?? job?.user) && ` by ${begin?.user ?? job.user}`, ', submitted ', h('time', { datetime: submitted.toISOString(), title: day(submitted) }, status ? ago(submitted) : day(submitted)), `, ${{ running: 'running for', waiting: 'waiting for' }[state] ?? 'took'} ${duration(took)}`),
        h('p', { class: 'actions' }, this.actions)),
      (this.partial || begin?.partial) && h('p', { class: 'notice' }, 'Some of what happened is missing here: this master was away, or the journal is full.'),
      !begin && this.stagesOf(job),
      job?.waits && h('p', { class: 'notice' }, `Waiting: ${job.waits}`),
      job?.warnings?.length > 0 && h('section', { 'aria-label': 'warnings' }, job.warnings.map((text) => h('p', { class: 'notice' }, `Warning: ${text}`))),
      job?.notes?.length > 0 && h('section', { 'aria-label': 'earlier jobs' }, job.notes.map((text) => h('p', { class: 'hint' }, text))),
      job?.error && h('section', { class: 'failure', 'aria-label': 'error' }, h('h2', null, state === 'cancelled' ? 'Why it was cancelled' : 'Why it failed'), h('pre', null, job.error)),
      begin && this.renderAdvice(state),
      this.summary(job),
      begin && callsTable(journal, status),
      begin && h('section', null, h('h2', null, 'Stages'), loops(journal), graph({ journal, status, selected: this.chosen()?.id, picked: this.stage, select: (id) => this.select(this.stage === id ? null : id) }), h('p', { class: 'hint' }, 'Choose a stage to see its tasks below.')),
      begin && this.renderTimeline(),
      begin && this.chosen() && this.renderTasks(this.chosen()),
      this.results(job),
      this.events(),
      // Many lines take long to lay out, so they follow the first frame, like the advice.
      (begin ? this.advised.list : logs.length > 0) && this.logsView.render(logs, submitted, this.logs.dropped),
    ]);
  }

  // stagesOf shows what the master knows of a job without a journal: an old one, or one that has just begun.
  stagesOf(job) {
    return h('div', { class: 'scroll' }, h('table', null,
      h('caption', null, 'Only the summary is left of this job.'),
      h('thead', null, h('tr', null, ['stage', 'operators', 'tasks', 'rows in', 'rows out', 'time'].map((t) => h('th', { scope: 'col' }, t)))),
      h('tbody', null, job.stages.map((s) => h('tr', null, h('td', null, s.id), h('td', null, s.name), h('td', null, `${count(s.completed)} of ${count(s.tasks)}`), h('td', null, count(s.metrics.rows_in)), h('td', null, count(s.metrics.rows_out)), h('td', null, duration(s.seconds * 1e6)))))));
  }

  select(id) {
    this.stage = id;
    this.redraw();
  }

  // chosen returns the stage that the user has chosen, or else the one that took the longest.
  chosen() {
    const { journal, status } = this;
    const stages = journal.stages.filter((s) => !s.skipped);
    return stages.find((s) => s.id === this.stage) ?? stages.reduce((most, s) => (!most || elapsed(journal, s, status) > elapsed(journal, most, status) ? s : most), null);
  }

  renderAdvice(state) {
    const list = this.advice();
    if (!list) return null;
    if (list.length === 0) return state === 'succeeded' ? h('p', { class: 'hint' }, 'Nothing stands out: no stage waits for one task, a slow worker, or memory.') : null;
    return h('section', { class: 'advice' }, h('h2', null, 'What to do'), h('ul', null, list.map((a) => h('li', { 'data-kind': a.kind }, a.text, ' ', h('button', { type: 'button', class: 'link', onclick: () => this.select(a.stage) }, `stage ${a.stage}`)))));
  }

  summary(job) {
    if (!job) return null;
    const left = ({ metrics: m }) => ({ shuffled: m.shuffle_bytes ?? 0, spilled: m.spilled_bytes ?? 0, peak: m.peak_bytes ?? 0 }); // without a journal
    const stages = this.journal.job ? this.journal.stages.map((s) => figures(this.journal, s)) : job.stages.map(left);
    const sum = stages.reduce((all, s) => ({ shuffled: all.shuffled + s.shuffled, spilled: all.spilled + s.spilled, peak: Math.max(all.peak, s.peak) }), { shuffled: 0, spilled: 0, peak: 0 });
    const read = (job.stages ?? []).reduce((n, s) => n + (s.expected_bytes > 0 ? s.metrics?.bytes_in ?? 0 : 0), 0); // from files
    const all = [
      job.input_bytes > 0 && ['input', bytes(job.input_bytes), several(job.input_files, 'file')],
      read > 0 && bytes(read) !== bytes(job.input_bytes) && ['read', bytes(read)],
      read > 0 && job.seconds > 0 && ['speed', `${bytes(read / job.seconds)}/s`],
      ['shuffled', bytes(sum.shuffled)],
      ['spilled', bytes(sum.spilled)],
      ['memory of a task', bytes(sum.peak), 'at most'],
      job.cpu_seconds > 0 && ['CPU time', duration(job.cpu_seconds * 1e6), `${several(job.parallelism, 'core')}`],
      job.failed_records > 0 && ['quarantined', several(job.failed_records, 'record'), job.quarantine],
    ];
    return h('dl', { class: 'summary' }, all.filter(Boolean).map(([title, value, more]) => h('div', null, h('dt', null, title), h('dd', null, value, more && h('small', null, ` ${more}`)))));
  }

  // running returns the attempts that run now.
  running() {
    return this.status?.state === 'running' ? runningAttempts(this.journal, this.status) : [];
  }

  renderTasks(stage) {
    const running = this.running().filter((a) => a[this.journal.column.stage] === stage.id);
    const any = stage.attempts.length + running.length > 0;
    return h('section', { id: 'tasks' }, h('h2', null, `Tasks of stage ${stage.id}`), this.keys(stage), this.unfinished(stage), any ? tasks(this.journal, stage, running) : !this.journal.ended && h('p', { class: 'hint' }, 'None has begun yet.'));
  }

  // unfinished names the tasks that a job which has ended did not finish.
  unfinished(stage) {
    const { journal } = this;
    const left = stage.tasks - figures(journal, stage).done;
    if (!journal.ended || journal.ended.job.state === 'succeeded' || left <= 0 || stage.loop || this.partial || journal.job.partial) return null;
    const named = [];
    for (let task = 0; task < stage.tasks && named.length < 10; task++) {
      if (!stage.winners[task] || !journal.counts(stage.winners[task])) named.push(task);
    }
    return h('p', null, `${several(left, 'task')} did not finish: ${named.join(', ')}${left > named.length ? ', …' : '.'}`);
  }

  // keys names the most frequent key of what a stage reads or sends on, also if that does no harm.
  keys(stage) {
    const { keys, operators } = this.journal;
    const exchanges = new Set([...inputsOf(this.journal, stage).map(({ operator }) => operator.id), ...stage.writes]);
    return [...exchanges].filter((id) => keys.has(id)).map((id) => h('p', null,
      `${percent(keys.get(id).share)} of the records that ${operators.get(id).op} takes have the key “${keys.get(id).key}”.`,
      operators.get(id).combines && ' They are folded before the shuffle, so that costs nothing.'));
  }

  renderTimeline() {
    const { journal } = this;
    const label = `Timeline: ${several(journal.attempts.length, 'attempt')} on ${several(journal.workers.size, 'worker')}. The slowest ones are in the table below. The arrow keys choose an attempt; plus, minus and 0 zoom.`;
    const calls = journal.stages.some(concurrencyOf);
    const legend = [...parts.map(([part, name]) => [part, calls && part === 'work' ? 'working or calling' : name]), ['failed', 'failed'], ['lost', 'lost or repeated'], ...(this.status?.state === 'running' ? [['running', 'still running']] : journal.unfinished.length > 0 ? [['running', 'not finished']] : [])];
    return h('section', null,
      h('h2', null, 'Timeline'),
      h('p', { class: 'legend' }, legend.map(([part, name]) => h('span', null, h('i', { class: part }), name)),
        h('span', { class: 'zoom' }, [['−', 'zoom out', (t) => t.zoom(2)], ['+', 'zoom in', (t) => t.zoom(0.5)], ['all', 'show all', (t) => t.whole()]].map(([text, title, f]) => h('button', { type: 'button', 'aria-label': title, title, onclick: () => f(this.timeline) }, text)))),
      h('div', { class: 'timeline' }, h('canvas', { own: true, tabindex: '0', role: 'img', 'aria-label': label, ref: (canvas) => this.showTimeline(canvas) })),
      this.timeline?.left > 0 && h('p', { class: 'hint' }, `These workers had the slowest attempts. ${several(this.timeline.left, 'other')} are left out.`),
      h('p', { class: 'pointed', role: 'status' }, this.pointed ? this.describe(this.pointed) : 'Point at an attempt to see what it did. Drag to look closer.'));
  }

  showTimeline(canvas) {
    if (this.timeline?.canvas !== canvas) {
      this.timeline = new Timeline(canvas, (a) => {
        if (a !== this.pointed) {
          this.pointed = a;
          this.redraw();
        }
      });
    }
    const t = this.timeline;
    const drawn = [this.journal.attempts.length, this.status?.seconds, this.stage].join();
    if (t.shown === drawn && t.journal === this.journal) return;
    t.shown = drawn;
    t.show(this.journal, this.running(), this.status?.state === 'running' ? this.status.seconds * 1e6 : 0, this.stage);
  }

  describe(a) {
    const c = this.journal.column;
    return [h('b', null, `Stage ${a[c.stage]}, task ${a[c.task]}`), a[c.worker] && ` on ${a[c.worker]}`, `: ${outcome(this.journal, a)} after ${duration(a[c.time])}`, where(this.journal, a) && ` (${where(this.journal, a)})`, a[c.rows_in] > 0 && `, ${count(a[c.rows_in])} rows, ${bytes(a[c.bytes_in])}`];
  }

  results(job) {
    const counters = Object.entries(this.journal.ended?.counters ?? job?.counters ?? {}).sort(([a], [b]) => (a < b ? -1 : 1));
    const outputs = job?.outputs ?? [];
    if (counters.length + outputs.length === 0) return null;
    return h('div', { class: 'columns' },
      outputs.length > 0 && h('section', null, h('h2', null, 'Outputs'), h('div', { class: 'scroll' }, h('table', null, h('thead', null, h('tr', null, ['path', 'parts', 'rows', 'size'].map((t) => h('th', { scope: 'col' }, t)))),
        h('tbody', null, outputs.map((o) => h('tr', null, h('td', null, h('code', null, o.path)), h('td', null, count(o.parts)), h('td', null, count(o.rows)), h('td', null, bytes(o.bytes)))))))),
      counters.length > 0 && h('section', null, h('h2', null, 'Counters'), job.state !== 'succeeded' && h('p', { class: 'hint' }, 'Of the tasks that have finished.'), h('div', { class: 'scroll' }, h('table', null, h('tbody', null, counters.map(([name, n]) => h('tr', null, h('th', { scope: 'row' }, name), h('td', null, n.toLocaleString('en')))))))));
  }

  events() {
    const { notes, job } = this.journal;
    if (notes.length === 0) return null;
    const time = (at) => moment(new Date(new Date(job.submitted).getTime() + at / 1000));
    return h('section', null, h('h2', null, 'Events'), h('ol', { class: 'events' }, notes.map((n) => h('li', null, h('time', null, time(n.at)), ' ', n.text))));
  }
}
