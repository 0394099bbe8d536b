// Elements are described by h and made by patch, which changes only what differs. So the focus, the selection and the scroll position survive an
// update. Texts are always text: nothing here reads HTML.

const svg = 'http://www.w3.org/2000/svg';

// inert replaces the characters that would reorder the text after them, such as U+202E, by a visible mark.
export const inert = (text) => String(text).replace(/[\u202a-\u202e\u2066-\u2069]/g, '\ufffd');

// h describes an element. Children that are null or false are left out. The attribute key tells siblings apart whose order changes. ref is called with
// the element after each update.
export function h(name, attributes, ...children) {
  return { name, attributes: attributes ?? {}, children: children.flat(Infinity).filter((c) => c !== null && c !== undefined && c !== false) };
}

// patch gives an element these children.
export function patch(parent, ...children) {
  const wanted = h('', null, children).children;
  const keyed = new Map(wanted.filter((w) => w.attributes?.key !== undefined).map((w) => [w.attributes.key, w]));
  const known = new Map();
  for (const node of [...parent.childNodes]) {
    if (node.fletchKey === undefined) continue;
    const w = keyed.get(node.fletchKey);
    if (w && fits(node, w)) known.set(node.fletchKey, node);
    else node.remove(); // now, so that those after it need not move: that would take the focus from them
  }
  let next = parent.firstChild;
  for (const w of wanted) {
    let node = next;
    if (w.attributes?.key !== undefined) node = known.get(w.attributes.key) ?? null;
    else if (node?.fletchKey !== undefined) node = null;
    if (!node || !fits(node, w)) node = make(parent, w);
    if (node === next) next = next.nextSibling;
    else parent.insertBefore(node, next);
    update(node, w);
  }
  while (next) {
    const following = next.nextSibling;
    next.remove();
    next = following;
  }
}

// inPlaces gives each child its place as the key, so that the others stay the same when one that may be null comes or goes.
export const inPlaces = (children) => children.map((c, i) => c && { ...c, attributes: { ...c.attributes, key: i } });

const fits = (node, w) => (w.name === undefined ? node.nodeType === Node.TEXT_NODE : node.localName === w.name);

function make(parent, w) {
  if (w.name === undefined) return document.createTextNode('');
  if (w.name === 'svg' || parent.namespaceURI === svg) return document.createElementNS(svg, w.name);
  return document.createElement(w.name);
}

function update(node, w) {
  if (w.name === undefined) {
    const text = inert(w);
    if (node.data !== text) node.data = text;
    return;
  }
  if (node.fletchDescribed === w) return; // a view has kept what it made
  node.fletchDescribed = w;
  const before = node.fletchAttributes ?? {};
  node.fletchAttributes = w.attributes;
  for (const name of Object.keys(before)) {
    if (!(name in w.attributes)) set(node, name, null);
  }
  for (const [name, value] of Object.entries(w.attributes)) {
    if (value !== before[name]) set(node, name, value);
  }
  if (!w.attributes.own) patch(node, w.children);
  if ('value' in w.attributes && node.value !== w.attributes.value) node.value = w.attributes.value; // after the children: a select has them to choose from
  w.attributes.ref?.(node);
}

// set sets an attribute. Styles are set one by one, which the page's content policy allows.
function set(node, name, value) {
  if (name === 'key') {
    node.fletchKey = value ?? undefined;
  } else if (name === 'ref' || name === 'own') {
    // for update
  } else if (name.startsWith('on')) {
    node[name] = value;
  } else if (name === 'style') {
    node.removeAttribute('style');
    for (const [property, v] of Object.entries(value ?? {})) node.style.setProperty(property, v);
  } else if (value === null || value === undefined || value === false) {
    node.removeAttribute(name);
  } else {
    node.setAttribute(name, value === true ? '' : inert(value));
  }
}
