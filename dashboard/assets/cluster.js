// The page of the cluster: its masters and workers, and what the leader has decided lately.

import { h } from './dom.js';
import { eventList } from './events.js';
import { bytes, duration, several } from './text.js';

const roles = (m) => (m.leader ? 'leads' : m.reachable ? 'follows' : 'does not answer');

export function cluster(status, curves) {
  if (!status) return [h('p', { class: 'hint' }, 'Loading …')];
  const builds = new Set(status.workers.map((w) => w.build));
  const sum = (name) => status.workers.reduce((n, w) => n + w[name], 0);
  const troubled = status.workers.filter((w) => w.state !== 'ready');
  const others = status.workers.filter((w) => w.state === 'ready');
  return [
    h('header', { class: 'title' }, h('h1', null, 'Cluster'), h('p', null, h('code', null, status.cluster), `, ${status.version}`)),
    h('section', null, h('h2', null, 'Workers'),
      status.workers.length === 0 && h('p', { class: 'notice' }, 'No worker is connected, so jobs wait. Start some: ', h('code', null, 'fletch worker'), ' or ', h('code', null, 'fletch cluster up')),
      builds.size > 1 && h('p', { class: 'notice' }, 'The workers run different builds of Fletch.'),
      status.workers.length > 1 && h('p', { class: 'hint' }, `${several(status.workers.length, 'worker')}, ${sum('running')} of ${sum('slots')} slots busy`, troubled.length > 0 && `. ${troubled.length} not ready:`),
      h('ul', { class: 'workers' }, [...troubled, ...others].map((w) => worker(w, curves.get(w.id))))),
    h('section', null, h('h2', null, 'Masters'), h('div', { class: 'scroll' }, h('table', null,
      h('thead', null, h('tr', null, ['name', 'address', 'role', 'process'].map((t) => h('th', { scope: 'col' }, t)))),
      h('tbody', null, status.masters.map((m) => h('tr', { class: m.reachable ? '' : 'gone' }, h('td', null, m.id), h('td', null, h('code', null, m.address)), h('td', null, roles(m)), h('td', null, m.pid || '–'))))))),
    status.decisions.length > 0 && h('section', null, h('h2', null, 'What the leader decided lately'),
      eventList(status.decisions.toReversed().map((d) => ({ ...d, date: new Date(d.time) })))),
  ];
}

function worker(w, curves) {
  const state = w.state === 'aside' ? 'suspended' : w.state;
  return h('li', { key: w.id, class: state },
    h('h3', null, w.id, ' ', h('span', { class: `state ${state}` }, state)),
    w.reason && h('p', { class: 'notice' }, `It gets no work: ${w.reason}`),
    h('div', { class: 'slots', role: 'img', 'aria-label': `${w.running} of ${w.slots} slots are busy` }, Array.from({ length: Math.min(w.slots, 64) }, (_, i) => h('span', { class: i < w.running ? 'busy' : '' }))),
    curves,
    h('dl', null, [
      ['slots', `${w.running} of ${w.slots} busy`],
      !curves && ['memory', w.resident_bytes ? `${bytes(w.resident_bytes)} of ${bytes(w.memory_bytes)}` : bytes(w.memory_bytes)],
      ['disk', w.disk_bytes ? `${bytes(w.disk_free_bytes)} free of ${bytes(w.disk_bytes)}` : '–'],
      ['address', w.address],
      ['version', `${w.version}, build ${w.build || 'unknown'}`],
      ['jobs', w.limited ? 'confined, memory limited' : w.landlock ? 'confined with Landlock' : w.confined ? 'confined' : `not confined: ${w.unconfined}`],
      ['heard', `${duration(w.heard_seconds * 1e6)} ago`],
    ].filter(Boolean).map(([title, value]) => h('div', null, h('dt', null, title), h('dd', null, value)))));
}
