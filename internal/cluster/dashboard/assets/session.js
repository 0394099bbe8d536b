// Requests to the API. The key that proves who the user is goes with each request as a header. The browser never sends it by itself, so no other site
// can use it.

const place = 'fletch-key';

// takeKey takes the key out of the address that fletch has printed, so that it stays in no history.
export function takeKey() {
  const found = /[#&]key=([^&]*)/.exec(window.location.hash);
  if (!found) return;
  remember(decodeURIComponent(found[1]));
  window.history.replaceState(null, '', `${window.location.pathname}#/`);
}

export function remember(key) {
  if (key) window.localStorage.setItem(place, key);
  else window.localStorage.removeItem(place);
}

export class Refused extends Error {}
export class Missing extends Error {}

// request returns the answer to a request. signal ends it.
export async function request(path, { method = 'GET', signal } = {}) {
  const key = window.localStorage.getItem(place);
  const answer = await fetch(`api/v1/${path}`, { method, signal, cache: 'no-store', headers: key ? { Authorization: `Bearer ${key}` } : {} });
  if (answer.ok) return answer;
  const text = (await answer.text()).trim();
  if (answer.status === 401) throw new Refused(text);
  if (answer.status === 404) throw new Missing(text);
  throw new Error(text || `the master answers ${answer.status}`);
}

export const json = async (path, options) => (await request(path, options)).json();

// ifFound returns an answer, or null if the master does not have what was asked for.
export const ifFound = (answer) => answer.catch((e) => (e instanceof Missing ? null : Promise.reject(e)));

// lines passes on each line of a long answer as it comes.
export async function lines(path, signal, take) {
  const reader = (await request(path, { signal })).body.pipeThrough(new TextDecoderStream()).getReader();
  for (let rest = ''; ; ) {
    const { done, value } = await reader.read();
    if (done) return;
    const whole = (rest + value).split('\n');
    rest = whole.pop();
    if (whole.length > 0) take(whole.map((l) => JSON.parse(l)));
  }
}
