// The joins of a job: their inputs in the order in which they were joined, and the rows that their key filters have dropped.

import { h } from './dom.js';
import { digits } from './text.js';

const droppedBy = (filter) => h('div', null, digits(filter.dropped), filter.after_join && ' joined rows', ' by the keys of ', h('bdi', null, filter.keys_of));

function joinTable(join) {
  const row = (input, i) => h('tr', null,
    h('td', null, i + 1),
    h('th', { scope: 'row' }, '↳ '.repeat(Math.min(Math.max(input.depth ?? 0, 0), 8)), h('bdi', null, input.name)),
    h('td', null, digits(input.rows)),
    h('td', null, i > 0 && digits(input.joined_rows)),
    h('td', null, (input.filters ?? []).map(droppedBy)));
  return [
    h('p', null, h('b', null, join.operator), ' ', h('code', null, join.site)),
    h('div', { class: 'scroll' }, h('table', null,
      h('thead', null, h('tr', null, ['order', 'input', 'rows', 'rows once joined', 'dropped'].map((t) => h('th', { scope: 'col' }, t)))),
      h('tbody', null, join.inputs.map(row)))),
  ];
}

export function joinTables(job) {
  if (!job?.joins?.length) return null;
  return h('section', { class: 'joins' }, h('h2', null, 'Joins'),
    job.state !== 'succeeded' && h('p', { class: 'hint' }, 'Of the tasks that have finished.'),
    job.joins.map(joinTable));
}
