// The stack of a running attempt, in a dialog.

import { h } from './dom.js';
import { moment } from './text.js';

// engineFrame matches the lines that are dimmed, so that the job's own code stands out.
const engineFrame = /^\s*(fletch\/(?!examples|test)|(runtime|iter|sync)[./])/;

export class StackView {
  // fetchStack takes the name of an attempt, and returns a promise of its stack.
  constructor(redraw, fetchStack) {
    this.redraw = redraw;
    this.fetchStack = fetchStack;
    this.shown = null;
  }

  async show(name, title) {
    const shown = { ...this.shown, name, title, error: '' }; // the last stack stays if the attempt has ended since
    this.shown = shown;
    this.redraw();
    try {
      Object.assign(shown, { text: await this.fetchStack(name), at: new Date() });
    } catch (e) {
      shown.error = e.message;
    }
    this.redraw();
  }

  render() {
    if (!this.shown) return null;
    const { name, title, text, at, error } = this.shown;
    const closed = () => {
      this.shown = null;
      this.redraw();
    };
    const openOnce = (node) => {
      if (!node.fletchOpened) node.showModal();
      node.fletchOpened = true;
    };
    return h('dialog', { 'aria-label': 'stack', onclose: closed, ref: openOnce },
      h('header', null, h('h2', null, `Stack of ${title}`), h('span', { class: 'hint' }, at ? `at ${moment(at)}` : !error && 'Loading …'),
        h('button', { type: 'button', onclick: () => this.show(name, title) }, 'Refresh'),
        h('button', { type: 'button', onclick: (e) => e.target.closest('dialog').close() }, 'Close')),
      error && h('p', { class: 'notice', role: 'alert' }, error),
      text && h('pre', { tabindex: '0' }, text.split('\n').map((line) => h('span', { class: engineFrame.test(line) ? 'hint' : 'own' }, `${line}\n`))));
  }
}
