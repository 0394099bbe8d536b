// The pages, and what they ask the master for.

import { cluster } from './cluster.js';
import { usageOf } from './curves.js';
import { h, inert, patch } from './dom.js';
import { JobView } from './job.js';
import { JobsView } from './jobs.js';
import { Journal } from './journal.js';
import { ifFound, json, lines, Missing, Refused, remember, request, takeKey } from './session.js';
import { shownState } from './users.js';
import { WorkerList } from './workers.js';

const pause = 1000; // milliseconds between two looks at what changes
const keptLogs = 50000; // lines
const root = document.getElementById('page');

let end = new AbortController(); // of the page that is shown

function show(title, content) {
  document.title = title ? `${inert(title)} – Fletch` : 'Fletch';
  patch(root, content);
}

// every calls look until the page ends, but not while the user does not see it.
async function every(signal, look) {
  while (!signal.aborted) {
    try {
      if (!document.hidden) {
        const last = await look();
        failed('');
        if (last) return;
      }
    } catch (e) {
      if (signal.aborted) return;
      if (e instanceof Refused) {
        signIn(e.message);
        return;
      }
      if (e instanceof Missing) {
        show('Not found', [h('header', { class: 'title' }, h('h1', null, 'Not found')), h('p', null, e.message), h('p', null, h('a', { href: '#/' }, 'All jobs'))]);
        return;
      }
      failed(`No news from the cluster, trying again: ${e.message}`);
    }
    await wait(signal);
  }
}

// wait returns after a pause, or when the page ends.
function wait(signal) {
  return new Promise((done) => {
    const over = () => {
      clearTimeout(timer);
      signal.removeEventListener('abort', over);
      done();
    };
    const timer = setTimeout(over, pause);
    signal.addEventListener('abort', over);
  });
}

function failed(text) {
  patch(document.getElementById('failed'), text);
}

// attempt does what the user has asked for, and says so if it fails.
async function attempt(action) {
  try {
    await action();
  } catch (e) {
    window.alert(e.message);
  }
}

function signIn(why) {
  const enter = (e) => {
    e.preventDefault();
    remember(e.target.elements.key.value.trim());
    route();
  };
  show('Sign in', [
    h('header', { class: 'title' }, h('h1', null, 'Sign in')),
    h('p', { role: 'alert' }, why),
    h('form', { class: 'filter', onsubmit: enter }, h('label', null, 'Token ', h('input', { name: 'key', type: 'password', autocomplete: 'current-password', required: true })), h('button', { type: 'submit' }, 'Sign in')),
    h('p', { class: 'hint' }, 'Or run ', h('code', null, 'fletch dashboard'), ' and open the address that it prints.'),
  ]);
  root.querySelector('input').focus();
}

function cancel(id) {
  if (window.confirm(`Cancel job ${id}? It publishes no output.`)) attempt(() => request(`jobs/${encodeURIComponent(id)}/cancel`, { method: 'POST' }));
}

// demand returns the demand for each kind of worker.
const demand = async (signal) => (await json('demand', { signal })).kinds ?? [];

function jobs(signal, user) {
  const view = new JobsView(() => show('Jobs', view.render()), cancel, user);
  let due = 0;
  const lookAtCluster = async () => { // the list does not wait for it: the answer is late if a master is down
    due = Infinity;
    [view.status, view.kinds] = await Promise.all([json('cluster', { signal }), demand(signal)]).catch(() => [null, []]); // the list reports errors
    due = performance.now() + 10 * (view.status?.workers.length ?? 0);
    if (view.status && view.jobs) view.redraw();
  };
  every(signal, async () => {
    if (performance.now() >= due) lookAtCluster();
    const { jobs: latest, older, total } = await json(view.wantsAll() ? 'jobs?limit=2000' : 'jobs', { signal });
    const rank = (j) => (j.holdings?.slots > 0 ? 0 : { running: 1, waiting: 2 }[j.state] ?? 3);
    const all = [...latest, ...older ?? []].map((j) => ({ ...j, state: shownState(j) }));
    Object.assign(view, { jobs: all.sort((a, b) => rank(a) - rank(b)), total });
    view.redraw();
  });
}

function job(signal, id) {
  const path = `jobs/${encodeURIComponent(id)}`;
  let of = ''; // the name of the journal that is shown
  const stack = async (name) => (await json(`${path}/stack?attempt=${encodeURIComponent(name)}`, { signal })).stack;
  const view = new JobView(new Journal(), () => signal.aborted || show(view.journal.job?.name ?? id, view.render()), stack);
  const logs = async (until) => {
    const all = { lines: [], dropped: 0 };
    await lines(`${path}/logs`, until, (some) => {
      for (const line of some) all.lines.push(line);
      all.dropped += all.lines.splice(0, all.lines.length - keptLogs).length;
      view.logs = all; // after an error, the master sends all lines again
    });
    view.redraw();
  };
  // The logs of a running job keep a connection open, and a browser has only six of them for all its pages. So hidden pages let go of theirs.
  const follow = async () => {
    while (!signal.aborted) {
      const hidden = new AbortController();
      const hide = () => document.hidden && hidden.abort();
      hide();
      document.addEventListener('visibilitychange', hide);
      try {
        await logs(AbortSignal.any([signal, hidden.signal]));
        return;
      } catch (e) {
        if (e instanceof Refused || e instanceof Missing) return; // the page shows its other errors
      } finally {
        document.removeEventListener('visibilitychange', hide);
      }
      await wait(signal);
    }
  };
  const readJournal = async () => {
    const answer = await ifFound(request(`${path}/journal?from=${view.journal.bytes}&of=${of}`, { signal }));
    if (!answer) return null;
    const journal = answer.headers.get('Fletch-From') === '0' ? new Journal() : view.journal; // another master may lead, with a journal of its own
    await journal.read(answer.body);
    return { journal, headers: answer.headers };
  };
  follow();
  every(signal, async () => {
    const hadEnd = view.journal.ended; // only then is the advice sure to be of the whole journal
    // The status waits until the leader has read the journal for its advice. The page reads it meanwhile.
    const both = [json(path, { signal }), readJournal()];
    await Promise.allSettled(both); // after an error, the next poll must not read the same lines beside this one
    const [status, answer] = await Promise.all(both);
    if (answer) {
      view.journal = answer.journal;
      of = answer.headers.get('Fletch-Journal');
      view.partial = answer.headers.has('Fletch-Partial');
    }
    const active = status.state === 'running' || status.state === 'waiting';
    Object.assign(view, { status, advice: status.advice ?? null, wallTime: status.wall_time });
    view.kinds = active && view.journal.stages.some((s) => s.labels.length > 0) ? await demand(signal) : [];
    view.actions = [
      active && h('button', { type: 'button', onclick: () => cancel(id) }, 'Cancel'),
      h('button', { type: 'button', onclick: () => attempt(() => save(path, id)) }, 'Save as a file'),
    ];
    view.redraw();
    return !active && (hadEnd || !answer);
  });
}

// save stores the page as a file that needs no cluster.
async function save(path, id) {
  const file = URL.createObjectURL(await (await request(`${path}/report`)).blob());
  const link = document.createElement('a');
  Object.assign(link, { href: file, download: `${id}.html` });
  link.click();
  URL.revokeObjectURL(file);
}

function clusterPage(signal) {
  const redraw = () => show('Cluster', cluster(view));
  const view = { status: null, kinds: [], usage: new Map(), list: new WorkerList(redraw) };
  redraw();
  let due = 0;
  every(signal, async () => {
    const [status, kinds, usage] = await Promise.all([json('cluster', { signal }), demand(signal), performance.now() >= due && json('cluster/usage', { signal })]);
    if (usage) {
      view.usage = usageOf(usage);
      due = performance.now() + Math.min(1500 + 100 * view.usage.size, 15000); // the answer grows with the workers
    }
    Object.assign(view, { status, kinds });
    redraw();
  });
}

function route() {
  takeKey();
  end.abort();
  end = new AbortController();
  failed('');
  patch(root);
  const [, page, id] = window.location.hash.split('/');
  for (const link of document.querySelectorAll('nav a')) {
    const current = link.getAttribute('href') === (page === 'cluster' ? '#/cluster' : '#/');
    if (current) link.setAttribute('aria-current', 'page');
    else link.removeAttribute('aria-current');
  }
  if (page === 'jobs' && id) job(end.signal, id);
  else if (page === 'cluster') clusterPage(end.signal);
  else jobs(end.signal, page === 'users' ? new URLSearchParams(`name=${id ?? ''}`).get('name') : ''); // unlike decodeURIComponent, it accepts any text
}

// report shows the job that is in the file itself.
async function report(data) {
  const packed = Uint8Array.from(atob(data.textContent.trim()), (c) => c.charCodeAt(0));
  const journal = new Journal();
  await journal.read(new Blob([packed]).stream().pipeThrough(new DecompressionStream('gzip')));
  const view = new JobView(journal, () => show(journal.job?.name, view.render()));
  view.advice = JSON.parse(document.getElementById('advice').textContent);
  view.wallTime = JSON.parse(document.getElementById('wall-time').textContent);
  view.redraw();
}

const data = document.getElementById('journal');
if (data) {
  report(data);
} else {
  window.addEventListener('hashchange', () => {
    route();
    root.focus(); // what had the focus is gone
  });
  route();
}
