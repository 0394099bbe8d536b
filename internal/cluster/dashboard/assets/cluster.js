// The page of the cluster: its users, workers and masters, and what the leader has decided lately.

import { h } from './dom.js';
import { eventList } from './events.js';
import { usersOf, usersTable } from './users.js';
import { kindsTable } from './workers.js';

const roles = (m) => (m.leader ? 'leads' : m.reachable ? 'follows' : 'does not answer');

export function cluster({ status, kinds, usage, list }) {
  if (!status) return [h('p', { class: 'hint' }, 'Loading …')];
  const builds = new Set(status.workers.filter((w) => w.state !== 'gone').map((w) => w.build));
  return [
    h('header', { class: 'title' }, h('h1', null, 'Cluster'), h('p', null, h('code', null, status.cluster), `, ${status.version}`)),
    h('section', null, h('h2', null, 'Users'), usersTable(usersOf(status), status)),
    h('section', null, h('h2', null, 'Workers'),
      status.workers.length === 0 && h('p', { class: 'notice' }, 'No worker is connected, so jobs wait. Start some: ', h('code', null, 'fletch worker'), ' or ', h('code', null, 'fletch cluster up')),
      builds.size > 1 && h('p', { class: 'notice' }, 'The workers run different builds of Fletch.'),
      kindsTable(status.workers, kinds),
      status.workers.length > 0 && list.render(status.workers, usage)),
    h('section', null, h('h2', null, 'Masters'), h('div', { class: 'scroll' }, h('table', null,
      h('thead', null, h('tr', null, ['name', 'address', 'role', 'process'].map((t) => h('th', { scope: 'col' }, t)))),
      h('tbody', null, status.masters.map((m) => h('tr', { class: m.reachable ? '' : 'gone' }, h('td', null, m.id), h('td', null, h('code', null, m.address)), h('td', null, roles(m)), h('td', null, m.pid || '–'))))))),
    status.decisions.length > 0 && h('section', null, h('h2', null, 'What the leader decided lately'),
      eventList(status.decisions.toReversed().map((d) => ({ ...d, date: new Date(d.time) })))),
  ];
}
