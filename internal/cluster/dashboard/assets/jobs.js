// The list of jobs.

import { h, inPlaces } from './dom.js';
import { ago, bytes, day, duration, naturally, percent, several } from './text.js';
import { ownerOf, shortages, userLink, usersOf, usersTable } from './users.js';
import { hasWords, runName, searchField } from './widgets.js';

const states = ['running', 'waiting', 'succeeded', 'failed', 'cancelled'];
const mostUsers = 8; // the page of the cluster has all

export class JobsView {
  constructor(redraw, cancel, user) {
    this.redraw = redraw;
    this.cancel = cancel;
    this.user = user;
    this.status = null; // of the cluster
    this.kinds = [];
    this.jobs = null;
    this.total = 0;
    this.text = '';
    this.state = '';
    this.all = false; // the user has asked for more than the latest ones
  }

  // wantsAll tells whether the latest jobs are not enough.
  wantsAll() {
    return this.all || this.text !== '' || this.state !== '' || this.user !== '';
  }

  // wanted tells whether a job matches the filter: its state, its user, and each word in its name, ID, run or user.
  wanted(j) {
    return (!this.state || j.state === this.state) && (!this.user || ownerOf(j) === this.user) &&
      hasWords(`${j.name} ${j.id} ${j.run_id ?? ''} ${j.user}`, this.text);
  }

  render() {
    if (!this.jobs) return [h('p', { class: 'hint' }, 'Loading …')];
    const shown = this.jobs.filter((j) => this.wanted(j));
    const busy = usersOf(this.status).filter((u) => u.running_jobs + u.waiting_jobs > 0 || u.name === this.user).filter((u, i) => i < mostUsers || u.name === this.user);
    const names = new Set([this.user, ...this.jobs.map(ownerOf), ...usersOf(this.status).map((u) => u.name), '']);
    return inPlaces([
      h('header', { class: 'title' }, h('h1', null, 'Jobs')),
      this.status && h('section', null, h('h2', null, 'Who uses the cluster now'), usersTable(busy, this.status), shortages(this.kinds)),
      h('form', { class: 'filter', role: 'search', onsubmit: (e) => e.preventDefault() },
        searchField('Name or user', this.text, (text) => this.change({ text })),
        h('label', null, 'State ', h('select', { value: this.state, onchange: (e) => this.change({ state: e.target.value }) }, h('option', { value: '' }, 'all'), states.map((s) => h('option', { value: s }, `${s} (${this.jobs.filter((j) => j.state === s && (!this.user || ownerOf(j) === this.user)).length})`)))),
        h('label', null, 'User ', h('select', { value: this.user, onchange: (e) => this.choose(e.target.value) }, [...names].sort(naturally).map((name) => h('option', { value: name }, name || 'all'))))),
      this.jobs.length === 0 && h('p', { class: 'hint' }, 'There are no jobs yet. Submit one: ', h('code', null, 'fletch submit ./examples/wordcount --input texts --output counts')),
      this.jobs.length > 0 && shown.length === 0 && h('p', { class: 'hint' }, this.total > this.jobs.length ? 'None of the latest jobs matches.' : 'No job matches.'),
      shown.length > 0 && h('table', { class: 'jobs' },
        h('thead', null, h('tr', null, ['job', 'state', 'progress', 'uses now', 'time', 'input', 'submitted', 'user'].map((t) => h('th', { scope: 'col' }, t)), h('td', null))),
        h('tbody', null, shown.map((j) => this.row(j)))),
      this.total > this.jobs.length && h('p', { class: 'hint' }, `These are ${this.jobs.length} of ${this.total} jobs. `, !this.wantsAll() && h('button', { type: 'button', class: 'link', onclick: () => this.change({ all: true }) }, 'Show all')),
    ]);
  }

  change(filter) {
    Object.assign(this, filter);
    this.redraw();
  }

  choose(user) {
    window.history.replaceState(null, '', user ? userLink(user).attributes.href : '#/');
    this.change({ user });
  }

  row(j) {
    const held = j.holdings ?? {};
    const holds = held.slots + held.memory_bytes + held.disk_bytes > 0;
    const active = j.state === 'running' || j.state === 'waiting';
    const submitted = new Date(j.submitted);
    return h('tr', { key: j.id },
      h('td', { 'data-title': 'job' }, h('a', { href: `#/jobs/${encodeURIComponent(j.id)}` }, j.name), ' ', h('code', null, j.id),
        j.run_id && h('small', null, runName(j))),
      h('td', { 'data-title': 'state' }, h('span', { class: `state ${j.state}` }, j.state)),
      h('td', { 'data-title': active ? 'progress' : 'why', colspan: !holds && 2 }, active ? [h('progress', { max: '1', value: String(j.progress), 'aria-label': `progress of ${j.id}` }), ' ', percent(j.progress), j.waits ? h('span', { class: 'short warn', title: j.waits }, `Waiting: ${j.waits}`) : held.pending_tasks > 0 && h('small', null, `${several(held.pending_tasks, 'task')} waiting for a slot`)] : j.error ? h('span', { class: 'short', title: j.error }, j.error.split('\n')[0]) : ''),
      holds && h('td', { key: 'held', 'data-title': 'uses now' }, [several(held.slots, 'slot'), h('small', null, `${bytes(held.memory_bytes)} memory`), held.disk_bytes > 0 && h('small', null, `${bytes(held.disk_bytes)} disk`)]),
      h('td', { 'data-title': 'time' }, duration(j.seconds * 1e6)),
      h('td', { 'data-title': 'input' }, j.input_bytes > 0 && bytes(j.input_bytes)),
      h('td', { 'data-title': 'submitted' }, h('time', { datetime: j.submitted, title: day(submitted) }, ago(submitted))),
      h('td', { 'data-title': 'user', title: j.user }, userLink(ownerOf(j))),
      h('td', null, active && h('button', { type: 'button', 'aria-label': `cancel ${j.id}`, onclick: () => this.cancel(j.id) }, 'Cancel')));
  }
}
