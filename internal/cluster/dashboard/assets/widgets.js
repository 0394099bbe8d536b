// Parts that several pages have.

import { h } from './dom.js';

// table has a row of cells for each item. A column has a title, and cell, which shows an item. In a narrow window each cell shows its title.
export function table(name, columns, items) {
  return h('table', { class: `rows ${name}`, 'aria-label': name },
    h('thead', null, h('tr', null, columns.map(({ title }) => h('th', { scope: 'col' }, title)))),
    h('tbody', null, items.map((item) => h('tr', null, cells(columns, item)))));
}

export const cells = (columns, item) => columns.map(({ title, cell }) => h('td', { 'data-title': title }, cell(item)));

// meter shows a text above a bar that is filled to a share. mark is the share at which there is a limit.
export function meter(text, share, { mark, full } = {}) {
  const width = (x) => `${100 * Math.min(x || 0, 1)}%`;
  return h('span', { class: full ? 'meter full' : 'meter', style: { '--share': width(share) } }, text, mark > 0 && mark < 1 && h('i', { style: { left: width(mark) } }));
}

export const outOf = (n, total, text) => [text(n), h('small', null, ` of ${text(total)}`)];

export const tags = (texts) => texts.map((text) => [h('span', { class: 'tag' }, text), ' ']);

export const searchField = (title, value, change) => h('label', null, `${title} `, h('input', { type: 'search', value, oninput: (e) => change(e.target.value) }));

// hasWords tells whether a text has each word of a search.
export const hasWords = (text, search) => search.toLowerCase().split(/\s+/).every((word) => text.toLowerCase().includes(word));

// zoomButtons control what target returns: a Timeline or a Viewport.
export function zoomButtons(target) {
  const button = (text, title, onclick) => h('button', { type: 'button', 'aria-label': title, title, onclick }, text);
  return h('span', { class: 'zoom' }, button('−', 'zoom out', () => target().zoom(2)), button('+', 'zoom in', () => target().zoom(0.5)), button('all', 'show all', () => target().whole()));
}

export const sumOf = (items, number) => items.reduce((n, item) => n + (number(item) || 0), 0);

// runName names the run of a job that has one.
export function runName(job) {
  return ['run ', h('bdi', null, job.run_id), job.repair && ` (${job.repair})`];
}
