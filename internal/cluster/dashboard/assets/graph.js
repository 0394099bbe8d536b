// The stages of a job as a graph that follows the data, one card for each.

import { callsOf, concurrencyOf } from './calls.js';
import { h, patch } from './dom.js';
import { elapsed, figures } from './journal.js';
import { layOut, lineBetween } from './layout.js';
import { binaryBytes, bytes, count, duration, percent, several } from './text.js';
import { Viewport } from './viewport.js';
import { tags, zoomButtons } from './widgets.js';

const mostDetailed = 6; // stages; a larger plan begins with brief cards

// The sizes of cards in pixels. The height is an estimate with the gap, so that cards keep their places while they fill with figures.
const cardSizes = { detailed: { width: 290, gap: 90, height: 220, leastScale: 0.83 }, brief: { width: 164, gap: 38, height: 112, leastScale: 0.65 } };

export class GraphView {
  constructor(redraw, select) {
    Object.assign(this, { redraw, select });
    this.detailed = null; // until the user chooses
    this.pointed = null; // the stage under the pointer
  }

  // render shows the stages. selected is the one whose tasks are shown.
  render(journal, status, selected) {
    const stages = journal.stages.filter((s) => !s.skipped);
    if (stages.length === 0) return h('p', { class: 'hint' }, 'The job has no plan until its inputs are listed.');
    const detailed = this.detailed ?? stages.length <= mostDetailed;
    const size = cardSizes[detailed ? 'detailed' : 'brief'];
    const shares = sharesOf(journal, stages);
    const toggle = () => {
      this.detailed = !detailed;
      this.redraw();
    };
    const point = (e) => {
      this.pointed = e.target.closest('.stage')?.dataset.stage;
      this.connect();
    };
    Object.assign(this, { journal, stages, size, selected });
    return h('div', { key: 'plan' },
      h('p', { class: 'legend' }, h('label', null, h('input', { type: 'checkbox', name: 'details', ref: (box) => { box.checked = detailed; }, onchange: toggle }), ' details'), 'Choose a stage to see its tasks below.', zoomButtons(() => this.viewport)),
      h('div', { class: 'graph', tabindex: '0', role: 'group', 'aria-label': 'The plan. Plus, minus and 0 zoom; the arrow keys move it.', ref: (frame) => this.arrange(frame), onpointerover: point },
        h('div', { class: detailed ? 'sheet' : 'sheet brief', style: { 'grid-auto-columns': `${size.width}px`, 'column-gap': `${size.gap}px` } }, h('svg', { class: 'edges', 'aria-hidden': 'true', own: true }),
          stages.map((stage) => card({ journal, status, stage, detailed, part: shares.get(stage.id), chosen: stage.id === selected, select: this.select })))));
  }

  // arrange places the cards, and does so again when the window changes.
  arrange(frame) {
    if (this.viewport?.frame !== frame) {
      this.viewport = new Viewport(frame);
      window.onresize = () => frame.isConnected && this.arrange(frame);
    }
    const { width, gap, height, leastScale } = this.size;
    const room = { width: frame.offsetWidth - 58 + gap * leastScale, height: 0.85 * window.innerHeight }; // the sheet has a margin, but no gap after its last card
    const { scale, places } = layOut(this.stages, { width: width + gap, height }, room, leastScale);
    this.cards = new Map([...frame.querySelectorAll('.stage')].map((c) => [Number(c.dataset.stage), c]));
    for (const [id, { column, row }] of places) this.cards.get(id).style.gridArea = `${row + 1} / ${column + 1}`;
    this.viewport.fit(Math.min(scale, (frame.offsetWidth - 2) / frame.firstChild.offsetWidth));
    this.connect();
  }

  // connect draws what the stages send to each other. The lines of one stage stand out, and are on top.
  connect() {
    const { journal, cards, size } = this;
    const isMarked = (edge) => cards.size > 2 && edge.includes(Number(this.pointed ?? this.selected));
    const edges = this.stages.flatMap((s) => s.after.filter((id) => cards.has(id)).map((id) => [id, s.id])).sort((a, b) => isMarked(a) - isMarked(b));
    patch(this.viewport.sheet.firstChild, edges.map(([from, to]) => {
      const points = lineBetween(cards.get(from), cards.get(to), size.gap, (to % 3) - 1);
      const sent = size === cardSizes.detailed && moved(journal, journal.stages[from]);
      const [x, y] = points.length === 4 ? points[0] : points[3];
      return h('g', { class: isMarked([from, to]) ? 'marked' : journal.stages[to].planned === null && 'later' }, h('polyline', { points: points.join(' ') }), h('path', { d: `M${points.at(-1)}l-7 -4v8Z` }),
        sent > 0 && (points.length === 4 || journal.stages[to].after.length === 1) && h('text', { x: x + 6, y: y - 5 }, bytes(sent)));
    }));
  }
}

// sharesOf divides 100 percent among the stages, by the time of their attempts: their own times overlap. Only a job that has succeeded has
// shares, so that none looks like progress.
function sharesOf(journal, stages) {
  const total = stages.reduce((n, s) => n + figures(journal, s).spent, 0);
  if (journal.ended?.job.state !== 'succeeded' || stages.length < 2 || total <= 0) return new Map();
  const exact = stages.map((s) => [s.id, (100 * figures(journal, s).spent) / total]).sort(([, a], [, b]) => (b % 1) - (a % 1));
  const roundedUp = exact.reduce((left, [, x]) => left - Math.floor(x), 100);
  return new Map(exact.map(([id, x], i) => [id, Math.floor(x) + (i < roundedUp ? 1 : 0)]));
}

// moved returns what a stage has sent to the next one, or nothing if it writes several exchanges.
const moved = (journal, stage) => (stage.writes.filter((id) => journal.operators.get(id).kind === 'exchange').length === 1 ? figures(journal, stage).shuffled : 0);

// operatorsOf lists the operators of a stage, each with its place in the code and what it reads or writes.
export const operatorsOf = (stage) => h('span', { class: 'operators' }, stage.operators.map((o) => h('span', null, h('b', null, o.name), o.name !== o.op && ` (its ${o.op})`, ' ', h('code', null, o.site ?? ''), ' ',
  (o.reads ?? o.writes) && h('code', { class: 'path' }, o.reads?.join(', ') ?? o.writes))));

// briefly names the operators of a stage, and its input by as much of the path's end as tells it from the other inputs.
function briefly(journal, { operators }) {
  const [input, ...more] = operators[0]?.reads ?? [];
  const others = journal.job.operators.flatMap((o) => o.reads ?? []).filter((path) => path !== input);
  const ends = input?.split('/').map((_, i, names) => names.slice(i).join('/'));
  const short = ends?.findLast((end) => /^[^*?[{=/]+(\/|$)/.test(end) && !others.some((path) => path.endsWith(`/${end}`))) ?? input;
  return [input && h('code', { class: 'path', title: operators[0].reads.join('\n') }, short, more.length > 0 && ', …'), h('span', { class: 'names' }, operators.filter(beginsCall).slice(input ? 1 : 0).map((o) => o.name).join(', '))];
}

function card({ journal, status, stage, detailed, part, chosen, select }) {
  const calls = concurrencyOf(stage) > 0 && callsOf(journal, stage, status);
  const live = status?.stages?.find((l) => l.id === stage.id);
  const took = duration(elapsed(journal, stage, status));
  const needs = [...stage.labels, ...stage.memory ? [`${binaryBytes(stage.memory)} per task`] : []];
  const sum = figures(journal, stage);
  const done = live?.completed ?? sum.done + stage.rolledBack; // the masters count the tasks of a repeated round twice
  const began = stage.planned !== null;
  const state = !began ? 'waiting' : done >= stage.tasks && (!stage.loop || journal.loops.get(stage.loop)?.ended) ? 'done' : journal.ended ? 'unfinished' : 'running';
  const rowsIn = Math.max(live?.metrics.rows_in ?? 0, sum.rowsIn);
  const bytesIn = Math.max(live?.metrics.bytes_in ?? 0, sum.bytesIn);
  return h('button', { key: stage.id, type: 'button', class: `stage ${state}${stage.loop ? ' looped' : ''}`, 'aria-pressed': String(chosen), 'data-stage': stage.id, onclick: () => select(stage.id) },
    h('span', { class: 'head' }, h('strong', null, `Stage ${stage.id}`, stage.loop > 0 && ' ↻'), h('span', null, detailed && { running: 'running for ', unfinished: 'stopped after ' }[state], began ? took : 'not begun')),
    detailed ? operatorsOf(stage) : briefly(journal, stage),
    needs.length > 0 && h('span', { class: 'hint' }, 'needs ', tags(needs)),
    detailed && began && h('span', { class: 'figures' },
      h('span', null, `${count(done)} of ${several(stage.tasks, 'task')}`),
      h('span', null, `${several(rowsIn, 'row')} in${sum.rowsOut ? `, ${count(sum.rowsOut)} out` : ''}`),
      calls && h('span', null, `${count(calls.answered)} answered`),
      bytesIn > 0 && h('span', null, `${bytes(bytesIn)} read`),
      part !== undefined && h('span', null, `${part || '<1'}% of the job's task time`),
      sum.spilled > 0 && h('span', { class: 'warn' }, `${bytes(sum.spilled)} spilled`)),
    state === 'running' && !stage.loop && h('progress', { max: '1', value: String(calls ? Math.min(0.99, calls.share) : share(live, stage)), 'aria-label': `progress of stage ${stage.id}` }),
    state === 'done' && sum.time > 0 && phases(sum, stage)); // the bar is always full, so earlier it would read as progress
}

function share(live, stage) {
  return Math.min(0.99, live?.progress ?? (live?.completed ?? 0) / Math.max(stage.tasks, 1));
}

export const parts = [['wait', 'waiting'], ['read', 'reading'], ['work', 'working'], ['spill', 'spilling'], ['write', 'writing']];

// partsOf returns the parts with their names in a stage.
export const partsOf = (stage) => parts.map(([part, name]) => [part, part === 'work' && concurrencyOf(stage) ? 'calling' : name]);

// workOf returns the time that no other part takes.
export const workOf = (sum) => Math.max(0, sum.time - sum.wait - sum.read - sum.spill - sum.write);

function phases(sum, stage) {
  const all = { ...sum, work: workOf(sum) };
  const text = partsOf(stage).filter(([part]) => all[part] > 0).map(([part, name]) => `${name} ${percent(all[part] / sum.time)}`).join(', ');
  return h('span', { class: 'phases', role: 'img', 'aria-label': text, title: text }, parts.map(([part]) => h('span', { class: part, style: { 'flex-grow': all[part] } })));
}

// beginsCall is false for the further operators that one call of a library has added.
function beginsCall(o, i, all) {
  return !o.library || all[i - 1]?.name !== o.name || all[i - 1].site !== o.site;
}
