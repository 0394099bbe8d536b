// The stages of a job as a graph that follows the data, one card for each.

import { callsOf, concurrencyOf } from './calls.js';
import { h } from './dom.js';
import { elapsed, figures } from './journal.js';
import { bytes, count, duration, percent, several } from './text.js';

// layersOf returns in which layer each stage is: one after all that it reads.
function layersOf(stages) {
  const layers = new Map();
  for (const s of stages) layers.set(s.id, 1 + Math.max(0, ...s.after.map((id) => layers.get(id) ?? 0)));
  return layers;
}

// graph shows the stages. selected is the one whose tasks are shown, and picked the same, or null unless the user or the advice has chosen it.
export function graph({ journal, status, selected, picked, select }) {
  const stages = journal.stages.filter((s) => !s.skipped);
  const layers = layersOf(stages);
  const rows = new Map();
  const shares = sharesOf(journal, stages);
  const cards = stages.map((s) => {
    const layer = layers.get(s.id);
    rows.set(layer, (rows.get(layer) ?? 0) + 1);
    return card({ journal, stage: s, calls: concurrencyOf(s) > 0 && callsOf(journal, s, status), live: status?.stages?.find((l) => l.id === s.id), took: elapsed(journal, s, status), part: shares.get(s.id), layer, row: rows.get(layer), chosen: s.id === selected, select });
  });
  const edges = stages.flatMap((s) => s.after.filter((id) => layers.has(id)).map((id) => ({ from: id, to: s.id, bytes: moved(journal, journal.stages[id]) })));
  const arrange = (node) => {
    connect(node, edges);
    if (node.fletchPicked !== picked) reveal(node, selected); // and not at each update: the user may look at another one
    node.fletchPicked = picked;
  };
  return h('div', { class: 'graph', ref: arrange }, h('svg', { class: 'edges', 'aria-hidden': 'true', own: true }), cards);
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

function card({ journal, stage, calls, live, took, part, layer, row, chosen, select }) {
  const sum = figures(journal, stage);
  const done = live?.completed ?? sum.done + stage.rolledBack; // the masters count the tasks of a repeated round twice
  const began = stage.planned !== null;
  const state = !began ? 'waiting' : done >= stage.tasks && (!stage.loop || journal.loops.get(stage.loop)?.ended) ? 'done' : journal.ended ? 'unfinished' : 'running';
  const rowsIn = Math.max(live?.metrics.rows_in ?? 0, sum.rowsIn);
  const bytesIn = Math.max(live?.metrics.bytes_in ?? 0, sum.bytesIn);
  return h('button', { key: stage.id, type: 'button', class: `stage ${state}${stage.loop ? ' looped' : ''}`, 'aria-pressed': String(chosen), 'data-stage': stage.id, onclick: () => select(stage.id), style: { '--layer': layer, '--row': row } },
    h('span', { class: 'head' }, h('strong', null, `Stage ${stage.id}`, stage.loop > 0 && ' ↻'), h('span', null, { waiting: 'not begun', running: `running for ${duration(took)}`, unfinished: `stopped after ${duration(took)}`, done: duration(took) }[state])),
    h('span', { class: 'operators' }, stage.operators.map((o) => h('span', null, h('b', null, o.op), ' ', h('code', null, o.site ?? '')))),
    began && h('span', { class: 'figures' },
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

// connect draws the lines between the cards, and draws them again when the cards move.
function connect(node, edges) {
  node.fletchEdges = edges;
  if (!node.fletchObserver) {
    node.fletchObserver = new ResizeObserver(() => draw(node));
    node.fletchObserver.observe(node);
  }
  draw(node);
}

function draw(node) {
  const lines = node.querySelector('svg');
  const cards = new Map([...node.querySelectorAll('.stage')].map((c) => [Number(c.dataset.stage), c]));
  lines.replaceChildren(...node.fletchEdges.flatMap(({ from, to, bytes: n }) => line(cards.get(from), cards.get(to), n)));
  for (const side of ['width', 'height']) lines.setAttribute(side, 0); // else the old size counts
  lines.setAttribute('width', node.scrollWidth);
  lines.setAttribute('height', node.scrollHeight);
}

// line draws what one stage sends to another. It goes around the cards between them.
function line(from, to, n) {
  const [right, top] = [from.offsetLeft + from.offsetWidth, from.offsetTop + 24];
  const [left, end] = [to.offsetLeft, to.offsetTop + 24];
  if (from.offsetLeft === left) { // all cards are in one column
    const [x, y] = [left + from.offsetWidth / 2, from.offsetTop + from.offsetHeight];
    if (from.nextElementSibling === to) return [path(`M${x} ${y}V${to.offsetTop - 5}`), tip(x, to.offsetTop, 90), label(n, x + 8, (y + to.offsetTop) / 2 + 4, 'start')];
    return [path(`M${right} ${top}h5q5 0 5 5V${end - 5}q0 5 -5 5`), tip(right, end, 180)];
  }
  const middle = (right + left) / 2;
  if (left - right < from.offsetWidth) return [path(`M${right} ${top}C${middle} ${top} ${middle} ${end} ${left - 5} ${end}`), tip(left, end, 0), label(n, right + 10, end < top ? top + 16 : top - 8, 'start')];
  const above = to.offsetTop - 12;
  return [path(`M${right} ${top}c20 0 10 ${above - top} 30 ${above - top}H${left - 35}c20 0 10 ${end - above} 30 ${end - above}`), tip(left, end, 0)];
}

const path = (d) => element('path', { d });

const tip = (x, y, angle) => element('path', { class: 'tip', d: 'M-7 -4L0 0L-7 4Z', transform: `translate(${x} ${y}) rotate(${angle})` });

function label(n, x, y, anchor) {
  const text = element('text', { x, y, 'text-anchor': anchor });
  text.textContent = n ? bytes(n) : '';
  return text;
}

function element(name, attributes) {
  const e = document.createElementNS('http://www.w3.org/2000/svg', name);
  for (const [k, v] of Object.entries(attributes)) e.setAttribute(k, v);
  return e;
}

// reveal scrolls the graph, but not the page, until a stage can be seen.
function reveal(node, stage) {
  const card = node.querySelector(`[data-stage="${stage}"]`);
  if (!card) return;
  const scroll = (now, begin, size, room) => Math.max(begin + size - room, Math.min(now, begin));
  node.scrollLeft = scroll(node.scrollLeft, card.offsetLeft - 40, card.offsetWidth + 80, node.clientWidth);
  node.scrollTop = scroll(node.scrollTop, card.offsetTop - 40, card.offsetHeight + 80, node.clientHeight);
}
