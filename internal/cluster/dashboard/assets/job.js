// The page of one job. It shows what the journal says, and what the master knows of a job that is still running.

import { callsTable, concurrencyOf } from './calls.js';
import { h, inPlaces } from './dom.js';
import { eventList } from './events.js';
import { GraphView, operatorsOf, parts } from './graph.js';
import { joinTables } from './joins.js';
import { elapsed, figures, runningAttempts } from './journal.js';
import { LogsView } from './logs.js';
import { loops } from './loops.js';
import { outcome, spreadTable, where } from './spread.js';
import { StackView } from './stack.js';
import { TaskList } from './tasks.js';
import { ago, bytes, count, day, duration, percent, several } from './text.js';
import { Timeline } from './timeline.js';
import { shortages, shownState } from './users.js';
import { runName, searchField, sumOf, zoomButtons } from './widgets.js';

const listedRunning = 2000; // attempts that a master lists at most
const listedUnfinished = 1000; // and that a journal does

// quoted writes an argument as for a shell, so that one sees where it ends.
const quoted = (arg) => (/^([\w@%+=:,./-]|\*\*\*)+$/.test(arg) ? arg : `'${arg.replaceAll("'", "'\\''")}'`);

export class JobView {
  constructor(journal, redraw, fetchStack) {
    this.journal = journal;
    this.redraw = redraw;
    this.status = null; // the master's latest answer; null in a report
    this.logs = { lines: [], dropped: 0 }; // from the master; a report has them in its journal
    this.logsView = new LogsView(redraw);
    this.stage = null; // that the user has chosen
    this.pointed = null; // the attempt under the pointer
    this.actions = []; // buttons
    this.advice = null; // null until it is known
    this.wallTime = null; // the parts of the job's time, if they are known
    this.kinds = []; // the cluster's demand for workers
    this.workers = ''; // what the user searches for in the timeline
    this.graph = new GraphView(redraw, (id) => this.select(this.stage === id ? null : id));
    this.partial = false; // some of what happened is missing
    this.stack = new StackView(redraw, fetchStack);
    this.taskList = new TaskList(redraw, (name, title) => this.stack.show(name, title));
    this.shownEvents = { of: null, length: 0, content: null };
    this.drawn = false;
  }

  // settled tells whether the first frame is drawn. Long lists take a while, so they follow it.
  settled() {
    if (!this.drawn) {
      requestAnimationFrame(() => setTimeout(() => {
        this.drawn = true;
        this.redraw();
      }));
    }
    return this.drawn;
  }

  render() {
    const { journal, status } = this;
    const job = status ?? journal.ended?.job;
    const begin = journal.job;
    if (!begin && !job) return [h('p', { class: 'hint' }, 'Nothing is known of this job yet.')];
    const state = job ? shownState(job) : 'running';
    const submitted = new Date(begin?.submitted ?? job.submitted);
    const took = job ? job.seconds * 1e6 : journal.latest;
    const logs = journal.logs.length > 0 ? journal.logs : this.logs.lines;
    return inPlaces([
      h('header', { class: 'title' },
        h('h1', null, h('bdi', null, begin?.name ?? job.name), ' ', h('span', { class: `state ${state}` }, state)),
        h('p', null, h('code', null, begin?.id ?? job.id), (begin?.user ?? job?.user) && [' by ', h('bdi', null, begin?.user ?? job.user)], ', submitted ', h('time', { datetime: submitted.toISOString(), title: day(submitted) }, status ? ago(submitted) : day(submitted)), state !== 'waiting' && `, ${state === 'running' ? 'running for' : 'took'} ${duration(took)}`),
        job?.run_id && h('p', null, runName(job)),
        begin?.args && h('p', { class: 'arguments', role: 'group', 'aria-label': 'arguments' }, begin.args.map((arg) => [h('code', null, quoted(arg)), ' '])),
        h('p', { class: 'actions' }, this.actions)),
      job?.waits && h('p', { class: 'notice waits', role: 'status' }, h('b', null, 'Waiting:'), ' ', job.waits),
      job?.holdings && this.renderHoldings(job.holdings),
      this.hasGaps() && h('p', { class: 'notice' }, 'Some of what happened is missing here: this master was away, or the journal is full.'),
      !begin && this.stagesOf(job),
      job?.warnings?.length > 0 && h('section', { 'aria-label': 'warnings' }, job.warnings.map((text) => h('p', { class: 'notice' }, `Warning: ${text}`))),
      job?.notes?.length > 0 && h('section', { 'aria-label': 'earlier jobs' }, job.notes.map((text) => h('p', { class: 'hint' }, text))),
      job?.error && h('section', { class: 'failure', 'aria-label': 'error' }, h('h2', null, state === 'cancelled' ? 'Why it was cancelled' : 'Why it failed'), h('pre', null, job.error)),
      begin && this.renderAdvice(state),
      this.summary(job),
      this.wallTime?.length > 0 && this.renderWallTime(),
      begin && callsTable(journal, status),
      begin && h('section', null, h('h2', null, 'Stages'), loops(journal), this.graph.render(journal, status, this.chosen()?.id)),
      joinTables(job),
      begin && this.renderTimeline(),
      begin && this.chosen() && this.renderTasks(this.chosen()),
      this.results(job),
      this.events(),
      this.settled() && (Boolean(begin) || logs.length > 0) && this.logsView.render(logs, submitted, this.logs.dropped),
      this.stack.render(),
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

  // chosen returns the stage that the user has chosen, or else that of the advice, or else the one that took the longest.
  chosen() {
    const { journal, status } = this;
    const stages = journal.stages.filter((s) => !s.skipped);
    return stages.find((s) => s.id === (this.stage ?? this.advised())) ?? stages.reduce((most, s) => (!most || elapsed(journal, s, status) > elapsed(journal, most, status) ? s : most), null);
  }

  // advised returns the ID of the stage that the first advice about a stage names.
  advised() {
    return this.advice?.find((a) => a.stage >= 0)?.stage;
  }

  renderAdvice(state) {
    const { advice } = this;
    if (!advice) return null;
    const mostlyTasks = 3 * sumOf(this.wallTime ?? [], (p) => p.kind === 'tasks' && p.seconds) >= 2 * sumOf(this.wallTime ?? [], (p) => p.seconds);
    if (advice.length === 0) return state === 'succeeded' && mostlyTasks && !this.hasGaps() && h('p', { class: 'hint' }, 'Nothing stands out: little or no time went to lost work, retries, waiting or stragglers.');
    const visit = (id) => {
      this.select(id);
      document.getElementById('tasks').scrollIntoView();
    };
    return h('section', { class: 'advice' }, h('h2', null, 'What to do'), h('ul', null, advice.map((a) => h('li', { 'data-kind': a.kind }, a.text, ' ',
      a.stage >= 0 && h('button', { type: 'button', class: 'link', onclick: () => visit(a.stage) }, `Tasks of stage ${a.stage}`)))));
  }

  renderHoldings({ slots, memory_bytes: memory, disk_bytes: disk, pending_tasks: pending }) {
    const open = this.journal.stages.filter((s) => s.labels.length > 0 && figures(this.journal, s).done < s.tasks);
    return h('div', null, shortages(this.kinds.filter((k) => open.some((s) => s.labels.every((label) => k.labels?.includes(label))))),
      h('p', null, `It uses ${several(slots, 'slot')}, ${bytes(memory)} of memory and ${bytes(disk)} of disk`, pending > 0 && `, and has ${several(pending, 'task')} waiting for a slot`, '. ', h('a', { href: '#/' }, 'Who uses the cluster?')));
  }

  renderWallTime() {
    const text = (p) => `${p.text} ${duration(p.seconds * 1e6)}`;
    return h('section', { class: 'wall' }, h('h2', null, 'Where the time went'),
      h('p', { class: 'phases', 'aria-hidden': 'true' }, this.wallTime.map((p) => h('span', { 'data-part': p.kind, title: text(p), style: { 'flex-grow': 1000 * p.seconds } }))),
      h('p', { class: 'legend' }, this.wallTime.map((p) => h('span', null, h('i', { 'data-part': p.kind }), text(p)))));
  }

  hasGaps() {
    return Boolean(this.partial || this.journal.partial);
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
      job.cpu_seconds > 0 && ['CPU time', duration(job.cpu_seconds * 1e6), job.seconds > 0 && `${(job.cpu_seconds / job.seconds).toFixed(1)} ${job.parallelism > 0 ? `of ${several(job.parallelism, 'core')}` : 'cores'} on average`],
      job.failed_records > 0 && ['quarantined', several(job.failed_records, 'record'), job.quarantine],
      job.lost?.file_bytes > 0 && ['lost', bytes(job.lost.file_bytes), several(job.lost.files + job.lost.file_parts, 'file')],
      job.lost?.groups > 0 && ['lost', several(job.lost.group_records, 'value'), `of ${several(job.lost.groups, 'group')}`],
    ];
    return h('dl', { class: 'summary' }, all.filter(Boolean).map(([title, value, more]) => h('div', null, h('dt', null, title), h('dd', null, value, more && h('small', null, ` ${more}`)))));
  }

  // running returns the attempts that run now.
  running() {
    return this.status?.state === 'running' ? runningAttempts(this.journal, this.status) : [];
  }

  renderTasks(stage) {
    const { journal } = this;
    const running = this.running();
    const complete = Boolean(this.status ?? journal.ended) && !this.hasGaps() && running.length < listedRunning && journal.unfinished.length < listedUnfinished;
    return h('section', { id: 'tasks' }, h('h2', null, `Tasks of stage ${stage.id}`),
      h('div', null, operatorsOf(stage), this.keys(stage), this.unfinished(stage), spreadTable(journal, stage)),
      this.drawn && this.taskList.render(journal, stage, running, complete));
  }

  // unfinished names the tasks that a job which has ended did not finish.
  unfinished(stage) {
    const { journal } = this;
    const left = stage.tasks - figures(journal, stage).done;
    if (!journal.ended || journal.ended.job.state === 'succeeded' || left <= 0 || stage.loop || this.hasGaps()) return null;
    const named = [];
    for (let task = 0; task < stage.tasks && named.length < 10; task++) {
      if (!stage.winners[task] || !journal.counts(stage.winners[task])) named.push(task);
    }
    return h('p', null, `${several(left, 'task')} did not finish: ${named.join(', ')}${left > named.length ? ', …' : '.'}`);
  }

  // keys names the most frequent key of what a stage reads or sends on, also if that does no harm.
  keys(stage) {
    const { keys, operators } = this.journal;
    const [root] = stage.operators;
    const exchanges = new Set([...(root?.kind === 'join' ? root.inputs : [root?.id]), ...stage.writes]);
    return [...exchanges].filter((id) => keys.has(id)).map((id) => h('p', null,
      `${percent(keys.get(id).share)} of the records that ${operators.get(id).name} takes have the key “${keys.get(id).key}”.`,
      operators.get(id).combines && ' They are folded before the shuffle, so that costs nothing.'));
  }

  renderTimeline() {
    const { journal } = this;
    const label = `Timeline: ${several(journal.attempts.length, 'attempt')} on ${several(journal.workers.size, 'worker')}. They are in the table below. The arrow keys choose an attempt; plus, minus and 0 zoom.`;
    const search = (text) => {
      this.workers = text;
      this.redraw();
    };
    const calls = journal.stages.some(concurrencyOf);
    const legend = [...parts.map(([part, name]) => [part, calls && part === 'work' ? 'working or calling' : name]), ['failed', 'failed'], ['lost', 'lost or repeated'], ...(this.status?.state === 'running' ? [['running', 'still running']] : journal.unfinished.length > 0 ? [['running', 'not finished']] : [])];
    return h('section', null,
      h('h2', null, 'Timeline'),
      journal.workers.size > 10 && h('p', { key: 'search', class: 'filter' }, searchField('Workers', this.workers, search), h('span', { class: 'hint' }, `The job has used ${journal.workers.size}. Search by name to look closer.`)),
      h('p', { class: 'legend' }, legend.map(([part, name]) => h('span', null, h('i', { class: part }), name)),
        zoomButtons(() => this.timeline)),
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
    const drawn = [this.journal.attempts.length, this.status?.seconds, this.stage, this.workers].join();
    if (t.shown === drawn && t.journal === this.journal) return;
    t.shown = drawn;
    t.show(this.journal, this.running(), this.status?.state === 'running' ? this.status.seconds * 1e6 : 0, this.stage, this.workers);
  }

  describe(a) {
    const c = this.journal.column;
    return [h('b', null, `Stage ${a[c.stage]}, task ${a[c.task]}`), a[c.worker] && ` on ${a[c.worker]}`, `: ${outcome(this.journal, a)} after ${duration(a[c.time])}`, where(this.journal, a) && ` (${where(this.journal, a)})`, a[c.rows_in] > 0 && `, ${count(a[c.rows_in])} rows, ${bytes(a[c.bytes_in])}`];
  }

  results(job) {
    // Older journals have the counters of a failed job beside the job.
    const counters = Object.entries(this.journal.ended?.counters ?? job?.counters ?? {}).sort(([a], [b]) => (a < b ? -1 : 1));
    const partial = { running: 'So far, including the running tasks.', failed: 'Up to the failure.', cancelled: 'Up to the cancellation.' }[job?.state];
    const outputs = job?.outputs ?? [];
    if (counters.length + outputs.length === 0) return null;
    return h('div', { class: 'columns' },
      outputs.length > 0 && h('section', null, h('h2', null, 'Outputs'), h('div', { class: 'scroll' }, h('table', null, h('thead', null, h('tr', null, ['path', 'parts', 'rows', 'size'].map((t) => h('th', { scope: 'col' }, t)))),
        h('tbody', null, outputs.map((o) => h('tr', null, h('td', null, h('code', null, o.path)), h('td', null, count(o.parts)), h('td', null, count(o.rows)), h('td', null, bytes(o.bytes)))))))),
      counters.length > 0 && h('section', null, h('h2', null, 'Counters'), Boolean(partial) && h('p', { class: 'hint' }, partial), h('div', { class: 'scroll' }, h('table', null, h('tbody', null, counters.map(([name, n]) => h('tr', null, h('th', { scope: 'row' }, name), h('td', null, n.toLocaleString('en')))))))));
  }

  events() {
    const { notes, job } = this.journal;
    if (notes.length === 0) return null;
    if (this.shownEvents.of !== notes || this.shownEvents.length !== notes.length) {
      const content = eventList(notes.map(({ at, text }) => ({ date: new Date(Date.parse(job.submitted) + at / 1000), level: 'info', text })));
      this.shownEvents = { of: notes, length: notes.length, content };
    }
    return h('section', null, h('h2', null, 'Events'), this.shownEvents.content);
  }
}
