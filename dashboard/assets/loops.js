// The loops of a job, each with its progress. The cards of their stages add up all rounds.

import { h } from './dom.js';
import { count, several } from './text.js';

export function loops(journal) {
  const heads = new Set(journal.stages.filter((s) => s.loop && !s.skipped).map((s) => s.loop));
  return [...heads].map((head) => {
    const { op, site, max_rounds: most } = journal.operators.get(head);
    const stages = journal.stages.filter((s) => s.loop === head && !s.skipped);
    const { rounds = 0, ended, converged } = journal.loops.get(head) ?? {};
    const open = stages.some((s) => s.planned !== null) ? `round ${count(rounds + 1)} of at most ${count(most)}` : 'not begun';
    const text = converged ? `converged after ${several(rounds, 'round')}` : ended ? `ended at its maximum of ${several(rounds, 'round')}` : open;
    return h('p', { class: 'loop' }, '↻ ', h('b', null, op), ' ', h('code', null, site ?? ''), `, a loop of stage${stages.length > 1 ? 's' : ''} ${stages.map((s) => s.id).join(', ')}: ${text}`,
      !ended && !journal.ended && h('progress', { max: String(most), value: String(rounds), 'aria-label': `rounds of ${op}` }));
  });
}
