// The workers of the cluster: a summary for each kind, and a row for each worker that opens to its details.

import { h } from './dom.js';
import { bytes, digits, duration, naturally } from './text.js';
import { cells, hasWords, meter, outOf, searchField, sumOf, table, tags } from './widgets.js';

const firstWorkers = 25; // that are listed until the user asks for all
const openWorkers = 3; // up to so many show their details from the start

const workerStates = ['gone', 'suspended', 'leaving', 'ready'];
const stateOf = (w) => (w.state === 'aside' ? 'suspended' : w.state);
const kindOf = (w) => (w.labels ?? []).join();
const labelsOf = (w) => [...w.labels ?? [], ...w.dedicated ? ['dedicated'] : []];
const diskShare = (w) => 1 - w.disk_free_bytes / w.disk_bytes || 0;
const isFull = (w) => diskShare(w) > 0.9;

// kindsTable sums up the workers that have the same labels. kinds is the demand for them, which also has kinds without a worker.
export function kindsTable(workers, kinds) {
  const rows = [...new Set([...workers, ...kinds].map(kindOf))].sort(naturally).map((name) => ({ name, members: workers.filter((w) => kindOf(w) === name), demand: kinds.find((k) => kindOf(k) === name) }));
  const used = (part, whole, text) => ({ members }) => {
    const [n, total] = [part, whole].map((name) => sumOf(members, (w) => w[name]));
    return total > 0 && meter(outOf(n, total, text), n / total);
  };
  const states = ({ members }) => workerStates.toReversed().map((state) => {
    const n = sumOf(members, (w) => stateOf(w) === state);
    return n > 0 && [h('span', { class: `state ${state}` }, `${digits(n)} ${state}`), ' '];
  });
  return rows.length > 0 && table('kinds', [
    { title: 'kind', cell: ({ name }) => (name ? tags(name.split(',')) : 'no labels') },
    { title: 'workers', cell: (row) => (row.members.length > 0 ? states(row) : 'none') },
    { title: 'slots', cell: used('running', 'slots', digits) },
    { title: 'memory', cell: used('resident_bytes', 'memory_bytes', bytes) },
    { title: 'waiting tasks', cell: ({ demand }) => demand && digits(demand.pending_tasks) },
    { title: 'workers wanted', cell: ({ demand }) => demand && h('span', { class: demand.workers_wanted > demand.workers && 'warn' }, digits(demand.workers_wanted)) },
  ], rows);
}

export class WorkerList {
  constructor(redraw) {
    this.redraw = redraw;
    this.choice = { by: 'state', descending: false, text: '', all: false };
    this.opened = new Map(); // by ID, whether the user has opened or closed the details
  }

  change(choice) {
    Object.assign(this.choice, choice);
    this.redraw();
  }

  // render lists the workers. usage is the result of usageOf.
  render(workers, usage) {
    const { by, descending, text, all } = this.choice;
    const isOpen = (w) => this.opened.get(w.id) ?? workers.length <= openWorkers;
    const toggle = (w) => {
      this.opened.set(w.id, !isOpen(w));
      this.redraw();
    };
    const columns = [
      { title: 'worker', key: (w) => w.id, cell: (w) => h('button', { type: 'button', 'aria-expanded': String(isOpen(w)), onclick: () => toggle(w) }, w.id) },
      { title: 'state', key: (w) => workerStates.indexOf(stateOf(w)) - (w.reason || isFull(w) ? 0.5 : 0), cell: (w) => h('span', { class: `state ${stateOf(w)}` }, stateOf(w)) },
      ...workers.some(kindOf) ? [{ title: 'labels', key: kindOf, cell: (w) => tags(labelsOf(w)) }] : [],
      ...amountColumns(usage),
    ];
    const { key } = columns.find(({ title }) => title === by) ?? columns[1];
    const order = (a, b) => (typeof a === 'string' ? naturally(a, b) : a - b) * (descending ? -1 : 1);
    const found = workers.filter((w) => hasWords([w.id, stateOf(w), ...labelsOf(w), w.address, w.build, w.reason].join(' '), text)).sort((a, b) => order(key(a), key(b)) || naturally(a.id, b.id));
    const shown = all ? found : found.slice(0, firstWorkers);
    const below = (content) => h('tr', { class: 'below' }, h('td', { colspan: columns.length }, content));
    return h('div', { key: 'list' },
      h('p', { class: 'filter' }, searchField('Name, state or label', text, (value) => this.change({ text: value })),
        h('span', { class: 'pager' }, h('span', null, `${digits(shown.length)} of ${digits(found.length)}`), found.length > firstWorkers && h('button', { type: 'button', onclick: () => this.change({ all: !all }) }, all ? 'Show fewer' : 'Show all'))),
      h('table', { class: 'rows workers', 'aria-label': 'workers' },
        h('thead', null, h('tr', null, columns.map(({ title, amount = false }) => h('th', { scope: 'col', 'aria-sort': by === title && (descending ? 'descending' : 'ascending') },
          h('button', { type: 'button', 'data-sort': title, onclick: () => this.change({ by: title, descending: by === title ? !descending : amount }) }, title))))),
        shown.map((w) => h('tbody', { key: w.id }, h('tr', null, cells(columns, w)),
          problemOf(w) && below(h('span', { class: 'level-warn' }, problemOf(w))),
          isOpen(w) && below([usage.get(w.id)?.curves(), factsOf(w)])))));
  }
}

function amountColumns(usage) {
  const used = (title, text, part, whole) => ({ title, key: (w) => part(w) / whole(w) || 0, cell: (w) => whole(w) > 0 && meter(outOf(part(w), whole(w), text), part(w) / whole(w)) });
  return [
    used('slots', digits, (w) => w.running, (w) => w.slots),
    used('cores', (n) => Number(n.toFixed(1)), (w) => usage.get(w.id)?.cpu, (w) => usage.get(w.id)?.cores),
    used('memory', bytes, (w) => w.resident_bytes, (w) => w.memory_bytes),
    { title: 'disk', key: diskShare, cell: (w) => w.disk_bytes > 0 && meter([bytes(w.disk_free_bytes), h('small', null, ' free')], diskShare(w), { full: isFull(w) }) },
    { title: 'network', key: (w) => usage.get(w.id)?.traffic ?? 0, cell: (w) => usage.has(w.id) && `${bytes(usage.get(w.id).traffic)}/s` },
  ].map((column) => ({ ...column, amount: true }));
}

function problemOf(w) {
  if (w.reason) return `It gets no work${w.state === 'ready' ? ' of' : ':'} ${w.reason}`; // then the reason begins with a job
  return w.state === 'gone' && `It has been disconnected for ${duration(w.heard_seconds * 1e6)}.`;
}

function factsOf(w) {
  return h('dl', null, [
    ['address', w.address],
    w.version && ['version', `${w.version}, build ${w.build || 'unknown'}`],
    w.version && ['jobs', w.limited ? 'confined, memory limited' : w.landlock ? 'confined with Landlock' : w.confined ? 'confined' : `not confined: ${w.unconfined}`],
    w.disk_bytes && ['disk', bytes(w.disk_bytes)],
    ['heard', `${duration(w.heard_seconds * 1e6)} ago`],
  ].filter(Boolean).map(([title, value]) => h('div', null, h('dt', null, title), h('dd', null, value))));
}
