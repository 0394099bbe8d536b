// What a job has logged, in the order of time. The view stays at the latest line unless the user scrolls away.

import { h, inPlaces } from './dom.js';
import { groupRepeats } from './events.js';
import { count, moment, several } from './text.js';

const shownLogs = 1000;
const searchFrom = 20; // lines

export class LogsView {
  constructor(redraw) {
    this.redraw = redraw;
    this.text = ''; // that the user looks for
    this.grouped = true;
    this.made = { of: null, length: 0, text: '', content: null };
  }

  // render shows lines of the journal, whose times count from submitted, or lines of the API. So many earlier ones were dropped.
  render(lines, submitted, dropped = 0) {
    const { made } = this;
    if (made.of !== lines || made.length !== lines.length + dropped || made.text !== this.text) {
      this.made = { of: lines, length: lines.length + dropped, text: this.text, content: this.content(lines, submitted, dropped) };
    }
    return h('section', null, h('h2', null, 'Logs'), this.made.content);
  }

  content(lines, submitted, dropped) {
    if (lines.length === 0) return h('p', { class: 'hint' }, 'The job has logged nothing.');
    const wanted = this.text.toLowerCase();
    const found = lines
      .map((l, i) => ({ ...l, key: dropped + i, time: l.time ? Date.parse(l.time) : submitted.getTime() + l.at / 1000, place: placeOf(l) }))
      .filter((l) => `${l.place} ${l.level} ${l.text}`.toLowerCase().includes(wanted))
      .sort((a, b) => a.time - b.time);
    const groups = groupRepeats(found.toReversed(), (l) => `${l.level} ${l.text}`).reverse(); // each at its latest line, where the view is
    const entries = this.grouped ? groups : found.map((l) => [l]);
    const shown = entries.slice(-shownLogs);
    const regroup = (e) => {
      this.grouped = e.target.checked;
      this.made.of = null;
      this.redraw();
    };
    const search = (e) => {
      this.text = e.target.value;
      this.redraw();
    };
    return inPlaces([
      (lines.length > searchFrom || groups.length < lines.length || this.text !== '') && h('p', { class: 'filter' }, h('label', null, 'Only lines with ', h('input', { type: 'search', value: this.text, oninput: search })),
        h('label', null, h('input', { type: 'checkbox', name: 'group', checked: this.grouped, onchange: regroup }), ' Group repeated lines')),
      entries.length > shown.length && h('p', { class: 'hint' }, `The latest ${count(shown.length)} of ${several(entries.length, 'line')}.`),
      dropped > 0 && h('p', { class: 'hint' }, `${several(dropped, 'earlier line')} are left out. `, h('code', null, 'fletch job logs'), ' has them.'),
      h('div', { class: 'logs', tabindex: '0', role: 'log', 'aria-live': 'off', 'aria-label': 'logs', onscroll: noteScroll, ref: stayAtEnd },
        shown.length === 0 && h('p', { class: 'hint' }, 'No line matches.'),
        shown.map(logLine)),
    ]);
  }
}

// logLine shows the latest of some equal lines.
function logLine(group) {
  const [l] = group;
  const others = new Set(group.map(({ place }) => place)).size - 1;
  return h('p', { key: l.key, class: `level-${l.level.toLowerCase()}` },
    h('span', null, `${moment(new Date(l.time))} ${l.place}`.trim(), others > 0 && ` and ${several(others, 'other')}`), ' ', h('b', null, l.level), ' ', h('bdi', null, l.text),
    group.length > 1 && [' ', h('span', { class: 'repeats' }, `${count(group.length)} times`)]);
}

// placeOf says who has logged a line. The name of an attempt ends with _STAGE.A_TASK_B.C.
function placeOf({ worker, attempt }) {
  const [, stage, task] = /_(\d+)\.\d+_(\d+)_\d+\.\d+$/.exec(attempt ?? '') ?? [];
  return [worker, stage && `stage ${stage}, task ${task}`].filter(Boolean).join(' ');
}

function noteScroll({ target: box }) {
  box.fletchAway = box.scrollTop + box.clientHeight < box.scrollHeight - 20;
}

function stayAtEnd(box) {
  if (!box.fletchAway) box.scrollTop = box.scrollHeight;
}
