// The list of all tasks, with a row for each attempt. Only one page of it is ever sorted and drawn.

import { h } from './dom.js';
import { attemptOf, sorted } from './journal.js';
import { outcome, where } from './spread.js';
import { bytes, count, digits, duration, naturally } from './text.js';

const pageRows = 15;

const ifAny = (text) => (n) => n > 0 && text(n);

// Each column has the name of its value in the journal, a title, and how to show it. Amounts are sorted with the largest first.
const taskColumns = [
  { name: 'stage', text: String },
  { name: 'task', text: String },
  { name: 'worker', text: (name) => name || null, names: true },
  { name: 'start', title: 'began after', text: ifAny(duration) },
  { name: 'time', text: ifAny(duration), amount: true },
  { name: 'bytes_in', title: 'read', text: ifAny(bytes), amount: true },
  { name: 'rows_in', title: 'rows', text: ifAny(count), amount: true },
  { name: 'peak_bytes', title: 'memory', text: ifAny(bytes), amount: true },
  { name: 'spilled_bytes', title: 'spilled', text: ifAny(bytes), amount: true },
  { name: 'outcome', names: true },
];

const taskFilters = {
  all: () => true,
  running: (is) => is === 'running' || is === 'unfinished',
  'failed or lost': (is, counts) => is === 'failed' || is === 'lost' || (is === 'ok' && !counts),
  done: (_, counts) => counts,
  'not begun': (is) => is === 'pending',
};

export class TaskList {
  constructor(redraw, showStack) {
    this.redraw = redraw;
    this.showStack = showStack;
    this.choice = { by: 'time', descending: true, filter: 'all', everyStage: false, page: 0 };
    this.made = { journal: null, stage: null, of: '', content: null };
  }

  change(choice) {
    Object.assign(this.choice, { page: 0 }, choice);
    this.redraw();
  }

  // render lists the tasks of a stage, or of all. complete says that a task without an attempt has not begun.
  render(journal, stage, running, complete) {
    if (this.made.stage !== stage.id) this.choice.page = 0;
    const of = JSON.stringify([this.choice, stage.id, journal.bytes, running]);
    if (this.made.journal !== journal || this.made.of !== of) {
      const rows = [].concat(...(this.choice.everyStage ? journal.stages : [stage]).map((s) => rowsOf(journal, s, running, complete)));
      this.made = { journal, stage: stage.id, of, content: this.content(journal, rows) };
    }
    return this.made.content;
  }

  content(journal, all) {
    const { by, descending, filter, everyStage } = this.choice;
    const only = (name) => all.filter((a) => taskFilters[name](a[journal.column.outcome], journal.counts(a)));
    const rows = only(filter);
    const shortcut = (name) => { // these may be on any page
      const { length } = only(name);
      return length > 0 && h('button', { key: name, type: 'button', class: 'link', onclick: () => this.change({ filter: name }) }, `${count(length)} ${name}`);
    };
    const columns = taskColumns.filter(({ name }) => (name !== 'stage' || everyStage) && (name !== 'worker' || !journal.workers.has('')));
    const last = Math.max(0, Math.ceil(rows.length / pageRows) - 1);
    const page = Math.min(this.choice.page, last);
    const key = sortKey(rows, journal.column[by], taskColumns.find(({ name }) => name === by).names);
    const shown = pageOf(rows, descending ? (a) => -key(a) : key, page * pageRows);
    const turn = ([text, title, to]) => h('button', { type: 'button', 'aria-label': title, title, 'aria-disabled': String(to === page), onclick: () => this.change({ page: to }) }, text);
    return h('div', { key: 'list' },
      h('p', { class: 'filter' },
        h('label', null, 'Show ', h('select', { value: filter, onchange: (e) => this.change({ filter: e.target.value }) }, Object.keys(taskFilters).map((name) => h('option', { value: name }, name)))),
        h('label', null, h('input', { type: 'checkbox', checked: everyStage, onchange: (e) => this.change({ everyStage: e.target.checked }) }), ' of all stages'),
        filter === 'all' && [!journal.ended && shortcut('running'), shortcut('failed or lost')],
        h('span', { key: 'pager', class: 'pager' }, h('span', null, rows.length > 0 ? `${digits(page * pageRows + 1)}–${digits(page * pageRows + shown.length)} of ${digits(rows.length)}` : 'none'),
          last > 0 && [['«', 'first page', 0], ['‹', 'previous page', Math.max(page - 1, 0)], ['›', 'next page', Math.min(page + 1, last)], ['»', 'last page', last]].map(turn))),
      h('div', { class: 'scroll' }, h('table', { class: 'attempts', 'aria-label': 'attempts' },
        h('thead', null, h('tr', null, columns.map((column) => this.heading(column)))),
        h('tbody', null, shown.map((a) => this.row(journal, a, columns))))));
  }

  heading({ name, title = name, amount = false, names }) {
    const { by, descending } = this.choice;
    return h('th', { scope: 'col', class: !names && 'number', 'aria-sort': by === name && (descending ? 'descending' : 'ascending') },
      h('button', { type: 'button', 'data-sort': name, onclick: () => this.change({ by: name, descending: by === name ? !descending : amount }) }, title));
  }

  row(journal, a, columns) {
    const c = journal.column;
    const stack = () => this.showStack(a[c.run], `stage ${a[c.stage]}, task ${a[c.task]} on ${a[c.worker]}`);
    return h('tr', null,
      columns.slice(0, -1).map(({ name, title = name, text, names }) => h('td', { 'data-title': title, class: !names && 'number' }, text(a[c[name]]))),
      h('td', { class: journal.undone.has(a) ? 'lost' : a[c.outcome] }, outcome(journal, a), ' ',
        journal.counts(a) && h('small', null, where(journal, a)),
        a[c.outcome] === 'running' && Boolean(a[c.run]) && h('button', { type: 'button', class: 'link', onclick: stack }, 'stack')));
  }
}

// rowsOf returns the attempts of a stage, and a placeholder for each task that has none in the current round.
function rowsOf(journal, stage, running, complete) {
  const c = journal.column;
  const rows = stage.attempts.concat(running.filter((a) => a[c.stage] === stage.id));
  if (!complete || stage.skipped) return rows;
  const begun = new Uint8Array(stage.together);
  for (const a of rows.slice(stage.earlierAttempts)) begun[a[c.task]] = 1;
  const pending = attemptOf(journal, { stage: stage.id, worker: '', outcome: 'pending' });
  begun.forEach((is, task) => is || rows.push(pending.with(c.task, task)));
  return rows;
}

// sortKey returns a function from a row to a number: its value at an index, or the rank of that if the values are names.
function sortKey(rows, at, names) {
  if (!names) return (a) => a[at];
  const ranks = new Map([...new Set(rows.map((a) => a[at]))].sort(naturally).map((name, rank) => [name, rank]));
  return (a) => ranks.get(a[at]);
}

// pageOf returns the page that begins at a position in the sorted rows. Sorting only their keys is many times as fast as sorting the rows.
function pageOf(rows, key, from) {
  const keys = sorted(rows, key);
  const [least, most] = [keys[from], keys[Math.min(from + pageRows, keys.length) - 1]];
  const tied = from - keys.indexOf(least); // rows with the first key that are on earlier pages
  return rows.filter((a) => key(a) >= least && key(a) <= most).sort((a, b) => key(a) - key(b)).slice(tied, tied + pageRows);
}
