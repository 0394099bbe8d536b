// What a job's journal says, line by line. docs/format/journal.md has the format.

const portionBytes = 1 << 16;

// bookkeeping matches the operators with plan.RoleBookkeeping, since journals have no roles. Stages don't show them.
const bookkeeping = /^Call(Batch)?\.(count|tally|check)$|\.lookups$/;

export class Journal {
  constructor() {
    this.job = null; // the first line
    this.operators = new Map(); // by ID
    this.stages = []; // by ID
    this.attempts = []; // as in the journal: arrays
    this.column = {}; // of the values in attempts, by name
    this.workers = new Set(); // that ran attempts
    this.unfinished = []; // attempts that still ran when the job ended
    this.undone = new Set(); // attempts whose output was lost later
    this.keys = new Map(); // the most frequent key, by exchange
    this.loops = new Map(); // the latest line about each, by the operator that is its head
    this.clocks = new Map(); // of each loop: the times of its rounds by number, and from when to when the current one has run
    this.notes = [];
    this.logs = [];
    this.ended = null; // the last line
    this.partial = false; // lines are missing
    this.latest = 0; // the latest time of any line
    this.bytes = 0; // that were read
    this.decoder = new TextDecoder();
    this.rest = ''; // an unfinished line
  }

  // read takes the next bytes of the journal from a stream, as they come. It takes them in small portions, whose texts use the same memory again.
  async read(stream) {
    for (const reader = stream.getReader(); ; ) {
      const { done, value } = await reader.read();
      if (done) return;
      for (let at = 0; at < value.length; at += portionBytes) this.feed(this.decoder.decode(value.subarray(at, at + portionBytes), { stream: true }));
      this.bytes += value.length;
    }
  }

  feed(text) {
    const all = this.rest + text;
    const end = all.lastIndexOf('\n');
    this.rest = all.slice(end + 1);
    if (end > 0) for (const line of parse(all.slice(0, end))) this.take(line);
  }

  take(line) {
    if (Array.isArray(line)) return this.attempt(line);
    this.latest = Math.max(this.latest, line.at ?? 0);
    switch (line.event) {
      case 'job':
        return this.begin(line);
      case 'stage':
        return Object.assign(this.stage(line.stage), { planned: line.at, tasks: (line.earlier ?? 0) + line.tasks, together: line.tasks, earlierAttempts: this.stage(line.stage).attempts.length, skipped: line.skipped ?? false, input: line.input_bytes ?? 0 });
      case 'again':
        return this.again(this.stage(line.stage), line.tasks);
      case 'round':
        return this.round(line);
      case 'key':
        return this.keys.set(line.exchange, line);
      case 'note':
        return this.notes.push(line);
      case 'log':
        return this.logs.push(line);
      case 'written':
        return (this.partial ||= Boolean(line.partial));
      case 'end':
        this.ended = line;
    }
    return null; // later versions may have other events
  }

  begin(line) {
    this.job = line;
    this.partial ||= Boolean(line.partial);
    line.attempt.forEach((name, i) => {
      this.column[name] = i;
    });
    for (const o of line.operators) this.operators.set(o.id, { ...o, name: o.library ?? o.op });
    const shown = (ids) => ids.filter((id) => !bookkeeping.test(this.operators.get(id).op));
    for (const s of line.stages) Object.assign(this.stage(s.id), { operators: shown(s.operators).map((id) => this.operators.get(id)), writes: shown(s.writes), after: s.after ?? [], loop: s.loop ?? 0, labels: s.labels ?? [], memory: s.memory_bytes ?? 0 });
  }

  stage(id) {
    this.stages[id] ??= { id, operators: [], writes: [], after: [], labels: [], planned: null, tasks: 0, together: 0, earlierAttempts: 0, loop: 0, skipped: false, input: 0, winners: [], rounds: [], rolledBack: 0, attempts: [], facts: new Map() };
    return this.stages[id];
  }

  attempt(a) {
    const c = this.column;
    this.attempts.push(a);
    this.workers.add(a[c.worker]);
    const stage = this.stage(a[c.stage]);
    if (stage.loop && a[c.outcome] === 'ok' && !this.partial) this.noteRound(stage);
    if (stage.loop) this.clockOf(stage).to = a[c.start] + a[c.time];
    stage.attempts.push(a);
    if (stage.facts.size > 0) stage.facts.clear();
    if (a[c.outcome] === 'ok') stage.winners[a[c.task]] = a;
    else if (a[c.outcome] === 'unfinished') this.unfinished.push(a);
    this.latest = Math.max(this.latest, a[c.start] + a[c.time]);
  }

  clockOf({ loop, planned }) {
    if (!this.clocks.has(loop)) this.clocks.set(loop, { times: new Map(), from: planned ?? this.latest, to: 0 });
    return this.clocks.get(loop);
  }

  // round ends a round of a loop, or abandons it if the loop goes back. The time of a round includes its repetitions.
  round(line) {
    const clock = this.clocks.get(line.loop);
    const number = Math.max(line.rounds, (this.loops.get(line.loop)?.rounds ?? 0) + 1);
    if (clock && clock.to > clock.from) {
      clock.times.set(number, (clock.times.get(number) ?? 0) + clock.to - clock.from);
      clock.from = clock.to;
    }
    this.loops.set(line.loop, line);
  }

  // noteRound is called before a winner is added to a stage of a loop. If an earlier plan had winners in this round or later ones, the loop has gone back.
  noteRound(stage) {
    if (stage.rounds.at(-1)?.from === stage.earlierAttempts) return;
    const round = this.loops.get(stage.loop)?.rounds ?? 0;
    let from = stage.attempts.length;
    while (stage.rounds.at(-1)?.round >= round) ({ from } = stage.rounds.pop());
    const lost = stage.attempts.slice(from).filter((a) => this.counts(a));
    for (const a of lost) this.undone.add(a);
    stage.rolledBack += lost.length;
    stage.rounds.push({ round, from: stage.earlierAttempts });
  }

  // again notes that the output of tasks was lost, so that they run again.
  again(stage, tasks) {
    for (const task of tasks) this.undone.add(stage.winners[task]);
    stage.facts.clear();
  }

  // counts tells whether an attempt's result counts: it has won, and its output was not lost afterwards.
  counts(a) {
    return a[this.column.outcome] === 'ok' && (this.undone.size === 0 || !this.undone.has(a));
  }
}

// parse reads lines of JSON. Reading all of them at once is several times as fast: a line break is never part of a value. A line that is damaged is
// left out.
function parse(text) {
  try {
    return JSON.parse(`[${text.replaceAll('\n', ',')}]`);
  } catch {
    return text.split('\n').flatMap((line) => {
      try {
        return [JSON.parse(line)];
      } catch {
        return [];
      }
    });
  }
}

// once computes a fact about a stage's attempts again only after they have changed.
function once(stage, name, compute) {
  if (!stage.facts.has(name)) stage.facts.set(name, compute());
  return stage.facts.get(name);
}

// figures adds up what a stage's attempts did whose results count. spent, first and last include the other attempts.
export const figures = (journal, stage) => once(stage, 'figures', () => {
  const c = journal.column;
  const sum = { rowsIn: 0, rowsOut: 0, bytesIn: 0, bytesOut: 0, shuffled: 0, spilled: 0, peak: 0, time: 0, wait: 0, read: 0, spill: 0, write: 0, done: 0, spent: 0, first: Infinity, last: 0 };
  for (const a of stage.attempts) {
    sum.first = Math.min(sum.first, a[c.start]);
    sum.last = Math.max(sum.last, a[c.start] + a[c.time]);
    sum.spent += busy(journal, a);
    if (!journal.counts(a)) continue;
    sum.done++;
    sum.rowsIn += a[c.rows_in];
    sum.rowsOut += a[c.rows_out];
    sum.bytesIn += a[c.bytes_in];
    sum.bytesOut += a[c.bytes_out];
    sum.shuffled += a[c.shuffled_bytes];
    sum.spilled += a[c.spilled_bytes];
    sum.peak = Math.max(sum.peak, a[c.peak_bytes]);
    sum.time += a[c.time];
    sum.wait += waitOf(journal, a);
    sum.read += a[c.read];
    sum.spill += a[c.spill];
    sum.write += a[c.write];
  }
  return sum;
});

// runningAttempts returns the attempts that run now, as a master lists them, with the columns of those in the journal. Their run is their whole name.
export function runningAttempts(journal, status) {
  const now = status.seconds * 1e6;
  return status.running.map((r) => attemptOf(journal, { ...r, run: r.attempt, time: Math.max(0, now - r.start), outcome: 'running', rows_in: r.rows, bytes_in: r.bytes }));
}

export const attemptOf = (journal, values) => journal.job.attempt.map((name) => values[name] ?? 0);

// elapsed returns for how long a stage had attempts, or has had until now.
export function elapsed(journal, stage, status) {
  const job = status ?? (stage.loop ? journal.ended?.job : null); // between the attempts of a loop's stage, the others run
  const live = job?.stages.find((s) => s.id === stage.id);
  const { first, last } = figures(journal, stage);
  return live ? live.seconds * 1e6 : Math.max(last - first, 0);
}

// waitOf returns how long an attempt waited for a process, memory, a core and other tasks, before it began and later.
export const waitOf = (journal, a) => a[journal.column.wait] + (a[journal.column.paused] ?? 0);

// busy returns how long an attempt took without that.
const busy = (journal, a) => a[journal.column.time] - waitOf(journal, a);

// spread returns the least, median and largest value of a column, or of busy, over the attempts that count, and all values in order.
export const spread = (journal, stage, column) => once(stage, column, () => {
  const at = journal.column[column];
  const counting = once(stage, 'counting', () => stage.attempts.filter((a) => journal.counts(a)));
  const values = sorted(counting, column === 'busy' ? (a) => busy(journal, a) : (a) => a[at]);
  return { values, least: values[0] ?? 0, median: values[values.length >> 1] ?? 0, most: values[values.length - 1] ?? 0 };
});

// sorted returns a number for each item, in order. Float64Array.from takes several times as long.
export function sorted(items, number) {
  const values = new Float64Array(items.length);
  for (let i = 0; i < items.length; i++) values[i] = number(items[i]);
  return values.sort();
}
