// The list of jobs.

import { h } from './dom.js';
import { ago, bytes, day, duration, percent } from './text.js';

const states = ['running', 'waiting', 'succeeded', 'failed', 'cancelled'];

export class JobsView {
  constructor(redraw, cancel) {
    this.redraw = redraw;
    this.cancel = cancel;
    this.jobs = null;
    this.total = 0;
    this.text = '';
    this.state = '';
    this.all = false; // the user has asked for more than the latest ones
  }

  // wantsAll tells whether the latest jobs are not enough.
  wantsAll() {
    return this.all || this.text !== '' || this.state !== '';
  }

  // wanted tells whether a job matches the filter: its state, and each word in its name, ID or user.
  wanted(j) {
    const about = `${j.name} ${j.id} ${j.user}`.toLowerCase();
    return (!this.state || j.state === this.state) && this.text.toLowerCase().split(/\s+/).every((word) => about.includes(word));
  }

  render() {
    if (!this.jobs) return [h('p', { class: 'hint' }, 'Loading …')];
    const shown = this.jobs.filter((j) => this.wanted(j));
    return [
      h('header', { class: 'title' }, h('h1', null, 'Jobs')),
      h('form', { class: 'filter', role: 'search', onsubmit: (e) => e.preventDefault() },
        h('label', null, 'Name or user ', h('input', { type: 'search', value: this.text, oninput: (e) => this.change({ text: e.target.value }) })),
        h('label', null, 'State ', h('select', { value: this.state, onchange: (e) => this.change({ state: e.target.value }) }, h('option', { value: '' }, 'all'), states.map((s) => h('option', { value: s }, `${s} (${this.jobs.filter((j) => j.state === s).length})`))))),
      this.jobs.length === 0 && h('p', { class: 'hint' }, 'There are no jobs yet. Submit one: ', h('code', null, 'fletch submit ./examples/wordcount --input texts --output counts')),
      this.jobs.length > 0 && shown.length === 0 && h('p', { class: 'hint' }, this.total > this.jobs.length ? 'None of the latest jobs matches.' : 'No job matches.'),
      shown.length > 0 && h('table', { class: 'jobs' },
        h('thead', null, h('tr', null, ['job', 'state', 'progress', 'time', 'input', 'submitted', 'user'].map((t) => h('th', { scope: 'col' }, t)), h('td', null))),
        h('tbody', null, shown.map((j) => this.row(j)))),
      this.total > this.jobs.length && h('p', { class: 'hint' }, `These are ${this.jobs.length} of ${this.total} jobs. `, !this.wantsAll() && h('button', { type: 'button', class: 'link', onclick: () => this.change({ all: true }) }, 'Show all')),
    ];
  }

  change(filter) {
    Object.assign(this, filter);
    this.redraw();
  }

  row(j) {
    const active = j.state === 'running' || j.state === 'waiting';
    const submitted = new Date(j.submitted);
    return h('tr', { key: j.id },
      h('td', { 'data-title': 'job' }, h('a', { href: `#/jobs/${encodeURIComponent(j.id)}` }, j.name), ' ', h('code', null, j.id)),
      h('td', { 'data-title': 'state' }, h('span', { class: `state ${j.state}` }, j.state)),
      h('td', { 'data-title': active ? 'progress' : 'why' }, active ? [h('progress', { max: '1', value: String(j.progress), 'aria-label': `progress of ${j.id}` }), ' ', percent(j.progress), j.waits && h('span', { class: 'short warn', title: j.waits }, `Waiting: ${j.waits}`)] : j.error ? h('span', { class: 'short', title: j.error }, j.error.split('\n')[0]) : ''),
      h('td', { 'data-title': 'time' }, duration(j.seconds * 1e6)),
      h('td', { 'data-title': 'input' }, j.input_bytes > 0 && bytes(j.input_bytes)),
      h('td', { 'data-title': 'submitted' }, h('time', { datetime: j.submitted, title: day(submitted) }, ago(submitted))),
      h('td', { 'data-title': 'user' }, j.user),
      h('td', null, active && h('button', { type: 'button', 'aria-label': `cancel ${j.id}`, onclick: () => this.cancel(j.id) }, 'Cancel')));
  }
}
