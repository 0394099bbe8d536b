// Who has the cluster's slots, memory and disk now, and which tasks wait for them.

import { h } from './dom.js';
import { bytes, digits, naturally, several } from './text.js';
import { meter, outOf, sumOf, table, tags } from './widgets.js';

// ownerOf returns the user of a job without the address, as state.Job.Owner does.
export const ownerOf = (job) => job.user.replace(/^(.+) from .*$/s, '$1');

// shownState calls a job that is blocked and has no slot waiting, as the counts of its user do.
export const shownState = (job) => (job.waits && job.holdings?.slots === 0 ? 'waiting' : job.state);

export const userLink = (name) => h('a', { href: `#/users/${encodeURIComponent(name)}` }, name);

// usersOf returns the users of a cluster, the largest first.
export const usersOf = (status) => (status?.users ?? []).filter((u) => u.name !== '*').sort((a, b) => b.holdings.slots - a.holdings.slots || b.waiting_jobs - a.waiting_jobs || naturally(a.name, b.name));

// usersTable shows some users and the whole cluster. All bars of a column have the cluster's scale.
export function usersTable(users, { workers }) {
  const limit = (n, most, text) => most > 0 && h('small', { class: n >= most && 'warn' }, ` limit ${text(most)}`);
  const ofUser = (title, cell) => ({ title, cell: (u) => u && cell(u) });
  const held = (title, name, text, used, capacity) => ({
    title,
    cell: (u) => {
      const total = sumOf(workers, capacity);
      if (!u) return meter(outOf(sumOf(workers, used), total, text), sumOf(workers, used) / total);
      const [n, most] = [u.holdings[name], u.quota[`max_${name}`]];
      return meter([text(n), limit(n, most, text)], n / total, { mark: most / total, full: most > 0 && n >= most });
    },
  });
  return table('users', [
    { title: 'user', cell: (u) => (u ? [userLink(u.name), u.quota.weight > 1 && h('small', null, ` weight ${u.quota.weight}`)] : h('b', null, 'Whole cluster')) },
    held('slots', 'slots', digits, (w) => w.running, (w) => w.slots),
    held('memory', 'memory_bytes', bytes, (w) => w.resident_bytes, (w) => w.memory_bytes),
    held('disk', 'disk_bytes', bytes, (w) => w.disk_bytes - w.disk_free_bytes, (w) => w.disk_bytes),
    ofUser('jobs', (u) => [`${digits(u.running_jobs)} running`, u.waiting_jobs > 0 && `, ${digits(u.waiting_jobs)} waiting`, limit(u.running_jobs + u.waiting_jobs, u.quota.max_jobs, digits)]),
    ofUser('waiting tasks', (u) => digits(u.holdings.pending_tasks)),
    ofUser('uploads', (u) => [bytes(u.upload_bytes), limit(u.upload_bytes, u.quota.max_upload_bytes, bytes)]),
  ], [...users, null]);
}

// shortages names the kinds of worker with labels that have too few slots for their tasks.
export function shortages(kinds) {
  return kinds.filter((k) => k.labels?.length > 0 && k.pending_tasks > 0 && k.workers_wanted > k.workers).map((k) => h('p', { class: 'notice' },
    'Workers with ', tags(k.labels), `are in short supply: the cluster has ${k.workers || 'none'} and could use ${digits(k.workers_wanted)}, with ${several(k.pending_tasks, 'task')} waiting.`));
}
