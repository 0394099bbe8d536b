// Lists of events. Those that differ only in their numbers and workers are one entry, which opens to show them.

import { h } from './dom.js';
import { count, moment } from './text.js';

const leastRepeats = 3;
const shownRepeats = 100;

// groupRepeats returns lists of items with the same key, each in the place of its first item. Items with a rare key stay alone.
export function groupRepeats(items, keyOf) {
  const groups = new Map();
  const own = items.map((item) => {
    const key = keyOf(item);
    if (!groups.has(key)) groups.set(key, []);
    groups.get(key).push(item);
    return groups.get(key);
  });
  return items.flatMap((item, i) => (own[i].length < leastRepeats ? [[item]] : own[i][0] === item ? [own[i]] : []));
}

const patternOf = ({ level, text }) => `${level} ${text.replace(/(worker=|worker (?=\S+(,| was| has| can))| on )[\w-]+|\d[\d.hms]*/g, '0')}`;

// eventList shows events, each with a date, a level and a text.
export function eventList(events) {
  const entry = ({ date, text }) => [h('time', { datetime: date.toISOString() }, moment(date)), ' ', h('bdi', null, text)];
  return h('ol', { class: 'events' }, groupRepeats(events, patternOf).map((group) => {
    const level = `level-${group[0].level.toLowerCase()}`;
    if (group.length === 1) return h('li', { class: level }, entry(group[0]));
    return h('li', { key: patternOf(group[0]), class: level }, h('details', null,
      h('summary', null, entry(group[0]), ' ', h('span', { class: 'repeats' }, `and ${count(group.length - 1)} similar`)),
      h('ol', { class: 'events' }, group.slice(1, shownRepeats).map((e) => h('li', null, entry(e))),
        group.length > shownRepeats && h('li', { class: 'hint' }, `and ${count(group.length - shownRepeats)} more, to ${moment(group.at(-1).date)}`))));
  }));
}
