// Numbers and times as people read them. Sizes are decimal: 1 MB is 10^6 bytes.

const prefixes = ['', 'k', 'M', 'G', 'T', 'P'];

function scaled(n, unit) {
  let i = 0;
  while (Math.abs(n) >= 999.95 && i < prefixes.length - 1) {
    n /= 1000;
    i++;
  }
  const digits = i === 0 ? String(Math.round(n)) : n.toFixed(1);
  return `${digits} ${prefixes[i]}${unit}`.trim();
}

export const bytes = (n) => scaled(n, 'B');

// binaryBytes is for sizes that the user has set.
export const binaryBytes = (n) => (n < 2 ** 30 ? `${Math.ceil(n / 2 ** 20)} MiB` : `${Number((n / 2 ** 30).toFixed(1))} GiB`);

export const count = (n) => scaled(n, '');

export const digits = new Intl.NumberFormat('en').format;

export const percent = (share) => (share > 0 && share < 0.01 ? '<1%' : `${Math.round(100 * share)}%`);

export const several = (n, noun) => `${count(n)} ${noun}${n === 1 ? '' : 's'}`;

export const naturally = new Intl.Collator('en', { numeric: true }).compare;

// duration takes microseconds.
export function duration(us) {
  const seconds = us / 1e6;
  if (us < 1000) return us > 0 ? '<1 ms' : '0 ms';
  if (seconds < 1) return `${Math.round(us / 1000)} ms`;
  if (seconds < 59.95) return `${seconds.toFixed(1)} s`;
  const whole = Math.round(seconds);
  const minutes = Math.floor(whole / 60);
  if (minutes < 60) return `${minutes} min ${whole % 60} s`;
  if (minutes < 24 * 60) return `${Math.floor(minutes / 60)} h ${minutes % 60} min`;
  return `${Math.floor(minutes / 60 / 24)} d ${Math.floor(minutes / 60) % 24} h`;
}

const two = (n) => String(n).padStart(2, '0');

const clock = (date) => `${two(date.getHours())}:${two(date.getMinutes())}:${two(date.getSeconds())}`;

export const day = (date) => `${date.getFullYear()}-${two(date.getMonth() + 1)}-${two(date.getDate())} ${clock(date)}`;

// moment says the time of day, and the date unless that is today.
export const moment = (date) => (date.toDateString() === new Date().toDateString() ? clock(date) : day(date));

// ago says how long ago a date was, or the date itself if that is more than a day.
export function ago(date, now = new Date()) {
  const seconds = Math.max(0, (now - date) / 1000);
  if (seconds < 5) return 'just now';
  if (seconds < 60) return `${Math.floor(seconds)} s ago`;
  if (seconds < 3600) return `${Math.floor(seconds / 60)} min ago`;
  if (seconds < 24 * 3600) return `${Math.floor(seconds / 3600)} h ago`;
  return day(date);
}
