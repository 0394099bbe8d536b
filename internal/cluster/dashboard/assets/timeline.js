// When each attempt ran, and on which worker. Attempts that ran at the same time are in lanes of their own.

import { parts, workOf } from './graph.js';
import { waitOf } from './journal.js';
import { duration, naturally } from './text.js';
import { hasWords } from './widgets.js';

const gutters = [76, 150]; // the least and the most pixels for the workers' names
const axis = 22; // pixels for the times
const mostHeight = 420;
const crowdedHeight = 600; // for more lanes than pixels, which then blend
const openAlpha = 0.55; // of attempts that have not finished
const mostRows = 4000; // if there are more, the workers with the slowest attempts are shown

export class Timeline {
  constructor(canvas, tell) {
    this.canvas = canvas;
    this.tell = tell; // is called with the attempt that the user points at, or null
    this.journal = null;
    this.clear();
    canvas.onpointermove = (e) => this.point(e);
    canvas.onpointerleave = () => this.tell(null);
    canvas.onpointerdown = (e) => this.grab(e);
    canvas.onwheel = (e) => {
      if (!e.ctrlKey && !e.shiftKey) return; // the page scrolls
      e.preventDefault();
      this.zoom(e.deltaY < 0 ? 0.7 : 1 / 0.7, (e.offsetX - this.gutter) / this.width);
    };
    canvas.onkeydown = (e) => this.key(e);
    canvas.onblur = () => this.choose(null);
    new ResizeObserver(() => this.draw()).observe(canvas.parentElement);
    window.matchMedia('(prefers-color-scheme: dark)').addEventListener('change', () => this.draw());
  }

  clear() {
    this.placed = 0; // attempts that have a lane
    this.workers = new Map(); // by name, the lanes: lists of attempts by time
    this.slowest = new Map(); // by name, how long the worker's slowest attempt took
    this.range = null; // what is shown, in microseconds; null for everything
    this.chosen = null; // the attempt that the keyboard has chosen
  }

  // show takes a journal that has grown, and the attempts that are running now. search selects workers.
  show(journal, running, now, stage, search) {
    if (journal !== this.journal) this.clear();
    Object.assign(this, { journal, running, stage, search, end: Math.max(now, journal.latest, 1) });
    const c = journal.column;
    for (; this.placed < journal.attempts.length; this.placed++) {
      const a = journal.attempts[this.placed];
      this.lane(a[c.worker], a[c.start]).push(a);
      if (a[c.time] > (this.slowest.get(a[c.worker]) ?? -1)) this.slowest.set(a[c.worker], a[c.time]);
    }
    this.draw();
  }

  // lane returns the lane of a worker that was free last before a moment. Attempts come in the order in which they ended.
  lane(worker, start) {
    const c = this.journal.column;
    if (!this.workers.has(worker)) this.workers.set(worker, []);
    const lanes = this.workers.get(worker);
    let best = null;
    let latest = -1;
    for (const lane of lanes) {
      const last = lane[lane.length - 1];
      const until = last[c.start] + last[c.time];
      if (until <= start && until > latest) {
        best = lane;
        latest = until;
      }
    }
    if (!best) lanes.push((best = []));
    return best;
  }

  // rows returns the lanes in the order in which they are drawn. A running attempt is in a lane that is free, or in one of its own.
  rows() {
    const c = this.journal.column;
    const names = [...new Set([...this.workers.keys(), ...this.running.map((r) => r[c.worker])])].filter((name) => hasWords(name, this.search));
    names.sort((a, b) => (this.slowest.get(b) ?? Infinity) - (this.slowest.get(a) ?? Infinity));
    let room = mostRows;
    const shown = names.filter((worker) => (room -= Math.max(1, this.workers.get(worker)?.length ?? 1)) >= 0);
    this.left = names.length - shown.length;
    return shown.sort(naturally).flatMap((worker) => {
      const lanes = (this.workers.get(worker) ?? []).map((done) => ({ worker, done, now: null, until: done[done.length - 1][c.start] + done[done.length - 1][c.time] }));
      for (const r of this.running.filter((x) => x[c.worker] === worker)) {
        let free = lanes.find((l) => !l.now && l.until <= r[c.start] + 1000);
        if (!free) lanes.push((free = { worker, done: [], until: 0 }));
        free.now = r;
      }
      return lanes;
    });
  }

  draw() {
    if (!this.journal) return;
    const rows = this.rows();
    const height = Math.max(Math.min(2, crowdedHeight / rows.length), Math.min(16, (mostHeight - axis) / Math.max(rows.length, 1)));
    const ratio = window.devicePixelRatio || 1;
    const full = this.canvas.parentElement.clientWidth;
    this.canvas.width = full * ratio;
    this.canvas.height = (height * rows.length + axis) * ratio;
    this.canvas.style.height = `${height * rows.length + axis}px`;
    const pen = this.canvas.getContext('2d');
    pen.scale(ratio, ratio);
    const style = getComputedStyle(this.canvas);
    this.colors = Object.fromEntries(['wait', 'read', 'work', 'spill', 'write', 'failed', 'lost', 'text', 'line', 'faint'].map((name) => [name, style.getPropertyValue(`--${name}`)]));
    pen.font = `12px ${style.fontFamily}`;
    this.names = shorten(rows.map((row) => row.worker));
    const longest = Math.max(0, ...[...this.names.values()].map((name) => pen.measureText(name).width + 8));
    this.gutter = Math.max(gutters[0], Math.min(longest, gutters[1], full / 4));
    this.width = Math.max(50, full - this.gutter - 4);
    Object.assign(this, { drawn: rows, height, pen });
    this.from = this.range?.[0] ?? 0;
    this.scale = this.width / ((this.range?.[1] ?? this.end) - this.from);
    this.times(rows.length * height);
    let before = null;
    rows.forEach((row, i) => {
      if (row.worker !== before) this.name(row.worker, i * height);
      before = row.worker;
      this.row(row, i * height);
      if (this.has(row, this.chosen)) this.frame(i * height);
    });
  }

  x(time) {
    return this.gutter + (time - this.from) * this.scale;
  }

  name(worker, y) {
    const { pen, colors } = this;
    if (y > 0 && y < this.named + (this.height < 2 ? 28 : 12)) return;
    pen.fillStyle = colors.line;
    pen.fillRect(0, y, this.gutter + (this.height < 2 ? 0 : this.width), 1);
    this.named = y;
    pen.fillStyle = colors.text;
    pen.textAlign = 'left';
    pen.fillText(this.names.get(worker), 2, y + Math.max(11, this.height - 4), this.gutter - 6);
  }

  times(y) {
    const { pen, colors } = this;
    const step = niceStep((this.width / this.scale) / Math.max(2, this.width / 110));
    pen.textAlign = 'center';
    for (let t = Math.ceil(this.from / step) * step; this.x(t) <= this.gutter + this.width; t += step) {
      pen.fillStyle = colors.line;
      pen.fillRect(this.x(t), 0, 1, y + 4);
      pen.fillStyle = colors.faint;
      pen.fillText(duration(t), Math.min(this.x(t), this.gutter + this.width - 18), y + 16);
    }
  }

  // row draws a lane. Where many attempts share a pixel, it draws the first one.
  row({ done, now }, y) {
    const c = this.journal.column;
    let next = -1; // the first pixel that is free
    for (let i = this.find(done, this.from); i < done.length; i++) {
      const a = done[i];
      const left = this.x(a[c.start]);
      const right = this.x(a[c.start] + a[c.time]);
      if (left > this.gutter + this.width) break;
      if (right < next) continue;
      next = Math.floor(right) + 1;
      this.attempt(a, Math.max(left, this.gutter), Math.max(right, left + 1), y);
    }
    if (now) {
      this.pen.globalAlpha = this.stage === null || this.stage === now[c.stage] ? openAlpha : 0.15;
      this.pen.fillStyle = this.colors.work;
      const left = Math.max(this.gutter, this.x(now[c.start]));
      this.pen.fillRect(left, y + 1, Math.max(1, this.x(this.end) - left), Math.max(1, this.height - 2));
      this.pen.globalAlpha = 1;
    }
  }

  attempt(a, left, right, y) {
    const c = this.journal.column;
    const { pen, colors } = this;
    const high = Math.max(a[c.outcome] === 'ok' ? 0.5 : 2, this.height - (this.height > 4 ? 2 : 0));
    const top = y + (this.height > 4 ? 1 : this.height - high); // upwards, where no later lane covers it
    const end = Math.min(right, this.gutter + this.width);
    pen.globalAlpha = this.stage === null || this.stage === a[c.stage] ? 1 : 0.2;
    if (a[c.outcome] === 'unfinished') {
      pen.globalAlpha *= openAlpha;
      pen.fillStyle = colors.work;
      pen.fillRect(left, top, Math.max(end - left, 2), high);
    } else if (a[c.outcome] !== 'ok') {
      pen.fillStyle = a[c.outcome] === 'failed' ? colors.failed : colors.lost;
      pen.fillRect(left, top, Math.max(end - left, 2), high);
    } else {
      const sum = { time: a[c.time], wait: waitOf(this.journal, a), read: a[c.read], spill: a[c.spill], write: a[c.write] };
      sum.work = workOf(sum);
      let x = this.x(a[c.start]);
      for (const [part] of parts) {
        const wide = sum[part] * this.scale;
        const from = Math.max(x, left);
        x += wide;
        if (Math.min(x, end) - from < 0.3) continue;
        pen.fillStyle = colors[part];
        pen.fillRect(from, top, Math.min(x, end) - from, high);
      }
      if (end - left > 4) pen.clearRect(end - 1, top, 1, high); // a gap between neighbours
      if (!this.journal.counts(a)) {
        pen.fillStyle = colors.lost;
        pen.fillRect(left, top + high / 2 - 1, end - left, 2);
      }
    }
    pen.globalAlpha = 1;
  }

  has(row, a) {
    return a !== null && row.worker === a[this.journal.column.worker] && row.done.includes(a);
  }

  // frame marks the chosen attempt.
  frame(y) {
    const c = this.journal.column;
    const left = Math.max(this.gutter, this.x(this.chosen[c.start]));
    const right = Math.min(this.gutter + this.width, this.x(this.chosen[c.start] + this.chosen[c.time]));
    this.pen.strokeStyle = this.colors.text;
    this.pen.lineWidth = 2;
    if (right >= left) this.pen.strokeRect(left, y, Math.max(right - left, 2), this.height);
  }

  // find returns the first attempt of a lane that ends after a moment.
  find(lane, time) {
    const c = this.journal.column;
    let [lo, hi] = [0, lane.length];
    while (lo < hi) {
      const mid = (lo + hi) >> 1;
      if (lane[mid][c.start] + lane[mid][c.time] < time) lo = mid + 1;
      else hi = mid;
    }
    return lo;
  }

  point(e) {
    if (this.held) return this.drag(e);
    const row = this.drawn?.[Math.floor(e.offsetY / this.height)];
    if (!row || e.offsetX < this.gutter) return this.tell(null);
    const c = this.journal.column;
    const time = this.from + (e.offsetX - this.gutter) / this.scale;
    const a = row.done[this.find(row.done, time - 2 / this.scale)] ?? row.now;
    return this.tell(a && a[c.start] <= time + 2 / this.scale ? a : null);
  }

  // grab begins to choose a range with the pointer.
  grab(e) {
    if (e.offsetX < this.gutter || e.pointerType === 'touch') return;
    this.canvas.setPointerCapture(e.pointerId);
    this.held = e.offsetX;
    this.canvas.onpointerup = (up) => {
      const [a, b] = [this.held, up.offsetX].sort((x, y) => x - y).map((x) => this.from + (x - this.gutter) / this.scale);
      const moved = Math.abs(up.offsetX - this.held);
      this.held = null;
      this.canvas.onpointerup = null;
      if (moved > 5) this.range = [Math.max(0, a), Math.min(b, this.end)];
      this.draw();
    };
  }

  drag(e) {
    this.draw();
    this.pen.fillStyle = this.colors.text;
    this.pen.globalAlpha = 0.15;
    this.pen.fillRect(this.held, 0, e.offsetX - this.held, this.height * this.drawn.length);
    this.pen.globalAlpha = 1;
  }

  // zoom changes the range around a place between 0 and 1.
  zoom(factor, at = 0.5) {
    const [from, to] = this.range ?? [0, this.end];
    const middle = from + (to - from) * at;
    const next = [Math.max(0, middle - (middle - from) * factor), Math.min(this.end, middle + (to - middle) * factor)];
    this.range = next[1] - next[0] >= this.end * 0.999 ? null : next;
    this.draw();
  }

  key(e) {
    const step = { ArrowLeft: [-1, 0], ArrowRight: [1, 0], ArrowUp: [0, -1], ArrowDown: [0, 1] }[e.key];
    if (step) this.step(...step);
    else if (e.key === '+' || e.key === '=') this.zoom(0.5);
    else if (e.key === '-') this.zoom(2);
    else if (e.key === '0' || e.key === 'Escape') this.whole();
    else return;
    e.preventDefault();
  }

  // step chooses the attempt before or after the chosen one in its lane (along), or the one at that time in the next lane (across).
  step(along, across) {
    const lanes = this.drawn.filter((row) => row.done.length > 0).map((row) => row.done);
    if (lanes.length === 0) return;
    const limit = (i, list) => Math.max(0, Math.min(i, list.length - 1));
    const at = lanes.findIndex((lane) => lane.includes(this.chosen));
    const lane = lanes[limit(at + across, lanes)];
    const time = this.chosen?.[this.journal.column.start] ?? this.from;
    this.choose(lane[limit(at >= 0 && across === 0 ? lane.indexOf(this.chosen) + along : this.find(lane, time), lane)]);
  }

  // choose marks an attempt, tells of it, and moves the range so that it is seen.
  choose(a) {
    if (a === this.chosen) return;
    this.chosen = a;
    const c = this.journal.column;
    if (a && this.range && (a[c.start] + a[c.time] < this.range[0] || a[c.start] > this.range[1])) {
      const wide = this.range[1] - this.range[0];
      const from = Math.max(0, Math.min(a[c.start] - wide / 4, this.end - wide));
      this.range = [from, from + wide];
    }
    this.draw();
    this.tell(a);
  }

  whole() {
    this.range = null;
    this.draw();
  }
}

// shorten returns what to call each worker: without its domain, if that is enough to tell them apart.
function shorten(workers) {
  const all = [...new Set(workers)];
  const hosts = all.map((name) => name.split('.')[0]);
  const names = new Set(hosts).size === all.length ? hosts : all;
  return new Map(all.map((worker, i) => [worker, names[i] || 'this process']));
}

// niceStep returns a step of times that people count in, at least this long.
function niceStep(us) {
  const steps = [1, 2, 5, 10, 20, 50, 100, 200, 500].flatMap((n) => [n * 1e3]).concat([1, 2, 5, 10, 15, 30, 60, 120, 300, 600, 900, 1800, 3600, 7200, 14400, 43200, 86400].map((s) => s * 1e6));
  return steps.find((s) => s >= us) ?? Math.ceil(us / 86400e6) * 86400e6;
}
