// The loops of a job, each with its progress. The cards of their stages add up all rounds.

import { h } from './dom.js';
import { count, digits, duration, several } from './text.js';

const mostBars = 1000; // the latest rounds
const mostLabelled = 30;

export function loops(journal) {
  const heads = new Set(journal.stages.filter((s) => s.loop && !s.skipped).map((s) => s.loop));
  return [...heads].map((head) => {
    const { op, site, max_rounds: most } = journal.operators.get(head);
    const stages = journal.stages.filter((s) => s.loop === head && !s.skipped);
    const { rounds = 0, ended, converged } = journal.loops.get(head) ?? {};
    const open = stages.some((s) => s.planned !== null) ? `round ${count(rounds + 1)} of at most ${count(most)}` : 'not begun';
    const text = converged ? `converged after ${several(rounds, 'round')}` : ended ? `ran ${count(rounds)} of ${several(most, 'round')}` : open;
    return h('div', { class: 'loop' }, h('p', null, '↻ ', h('b', null, op), ' ', h('code', null, site ?? ''), `, a loop of stage${stages.length > 1 ? 's' : ''} ${stages.map((s) => s.id).join(', ')}: ${text}`,
      !ended && !journal.ended && h('progress', { max: String(most), value: String(rounds), 'aria-label': `rounds of ${op}` })),
      roundTimes([...journal.clocks.get(head)?.times ?? []]));
  });
}

// roundTimes has a bar for each round. If their times don't fit beneath them, these are in a list.
function roundTimes(rounds) {
  if (rounds.length === 0) return null;
  const byTime = rounds.toSorted(([, a], [, b]) => a - b);
  const [slowest, most] = byTime.at(-1);
  const latest = rounds.slice(-mostBars);
  const labelled = rounds.length <= mostLabelled;
  const text = ([number, time]) => `round ${digits(number)}: ${duration(time)}`;
  const summary = `The median round took ${duration(byTime[rounds.length >> 1][1])}. Round ${digits(slowest)} was the slowest, with ${duration(most)}.`;
  return [
    h('ol', { class: labelled ? 'rounds labelled' : 'rounds', 'aria-label': 'rounds' }, latest.map(([number, time]) => h('li', { title: text([number, time]), style: { '--share': time / most } }, labelled && duration(time), h('i'), labelled && h('small', null, number)))),
    !labelled && h('details', null, h('summary', null, summary), h('p', { class: 'times' }, latest.map(text).join('\n'))),
  ];
}
