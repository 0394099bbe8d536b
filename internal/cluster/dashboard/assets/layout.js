// Where the cards of a plan go. Data flows to the right, and a plan that is too long for the page wraps like lines of text.

// columnsOf returns the IDs of the stages by column and row, with holes. Each stage is as close as possible before those that read it.
function columnsOf(stages) {
  const depths = new Map();
  for (const s of stages) depths.set(s.id, 1 + Math.max(0, ...s.after.map((id) => depths.get(id) ?? 0)));
  const rows = [...Array(Math.max(3, Math.ceil(Math.sqrt(stages.length)))).keys()];
  const columns = new Map();
  const wishes = new Map(); // by ID, the cell before its first reader
  for (const s of stages.toSorted((a, b) => depths.get(b.id) - depths.get(a.id))) {
    const wish = wishes.get(s.id) ?? { column: depths.get(s.id), row: 0 };
    let { column } = wish;
    const free = () => rows.filter((row) => columns.get(column)?.[row] === undefined);
    while (free().length === 0) column--;
    const [row] = free().sort((a, b) => Math.abs(a - wish.row) - Math.abs(b - wish.row));
    columns.set(column, Object.assign(columns.get(column) ?? [], { [row]: s.id }));
    for (const id of s.after) if (column - 1 < (wishes.get(id)?.column ?? Infinity)) wishes.set(id, { column: column - 1, row });
  }
  return [...columns].sort(([a], [b]) => a - b).map(([, ids]) => ids);
}

// layOut returns the cell of each stage, and the scale at which they fit the room. It lets them get too high rather than smaller than leastScale.
export function layOut(stages, cell, room, leastScale) {
  const columns = columnsOf(stages);
  let best = { scale: 0, places: new Map() };
  for (let wide = Math.min(columns.length, Math.ceil(room.width / cell.width / leastScale)); wide > 0; wide--) {
    const places = new Map();
    let top = 0;
    for (let first = 0; first < columns.length; first += wide) {
      const line = columns.slice(first, first + wide);
      const rows = [...new Set(line.flatMap(Object.keys).map(Number))].sort((a, b) => a - b);
      line.forEach((ids, column) => ids.forEach((id, row) => places.set(id, { column, row: top + rows.indexOf(row) })));
      top += rows.length;
    }
    const scale = Math.min(1, room.width / (wide * cell.width), Math.max(leastScale, room.height / (top * cell.height)));
    if (wide === columns.length && scale > 0.8) return { scale, places }; // slightly smaller cards read better than a second line
    if (scale > best.scale) best = { scale, places };
  }
  return best;
}

// lineBetween returns the corners of a line from one card to another. It stays in the gaps, where lane, from -1 to 1, keeps it apart from others.
export function lineBetween(from, to, gap, lane) {
  const [x0, x1, y1] = [from.offsetLeft + from.offsetWidth, to.offsetLeft, to.offsetTop + 20];
  const adjacent = x1 > x0 && x1 - x0 < 2 * gap;
  const y0 = from.offsetTop + (adjacent && from.offsetTop === to.offsetTop ? 20 : 38); // or it would seem to lead to its neighbour
  const [out, into, above] = [x0 + 9 + 4 * lane, x1 - 16 + 4 * lane, to.offsetTop - 14 + 7 * lane];
  if (adjacent) return [[x0, y0], [into, y0], [into, y1], [x1, y1]];
  return [[x0, y0], [out, y0], [out, above], [into, above], [into, y1], [x1, y1]];
}
