// A frame that shows all of its only child, until the user zooms in. The browser scrolls it, also with the arrow keys and by touch.

const mostScale = 2;

export class Viewport {
  constructor(frame) {
    Object.assign(this, { frame, sheet: frame.firstChild, fitted: 1, factor: 1 });
    frame.onwheel = (e) => {
      if (!e.ctrlKey && !e.metaKey) return; // the page scrolls
      e.preventDefault();
      const { left, top } = frame.getBoundingClientRect();
      this.zoom(2 ** Math.max(-0.5, Math.min(e.deltaY / 50, 0.5)), e.clientX - left, e.clientY - top);
    };
    frame.onkeydown = (e) => {
      const area = { '+': 0.5, '=': 0.5, '-': 2, 0: Infinity, Escape: Infinity }[e.key];
      if (area && !e.ctrlKey && !e.metaKey) this.zoom(area);
    };
    frame.onpointerdown = (down) => {
      const [x, y] = [frame.scrollLeft + down.clientX, frame.scrollTop + down.clientY];
      frame.onpointermove = (e) => {
        if (e.buttons !== 1 || down.target === frame || e.pointerType === 'touch' || Math.hypot(e.clientX - down.clientX, e.clientY - down.clientY) < 5) return; // the frame is the target on a scroll bar
        frame.setPointerCapture(e.pointerId); // so that the drag is no click
        frame.scrollTo(x - e.clientX, y - e.clientY);
      };
    };
  }

  // fit sets the scale at which all is seen.
  fit(scale) {
    this.fitted = scale;
    const height = this.sheet.offsetHeight * scale;
    this.sheet.style.scale = scale * this.factor;
    this.frame.style.height = `${Math.ceil(Math.max(height, Math.min(height * this.factor, 0.8 * window.innerHeight)))}px`;
    this.frame.classList.toggle('zoomed', this.factor > 1);
  }

  // zoom multiplies the area that is seen. The point x, y of the frame stays in place.
  zoom(area, x = this.frame.clientWidth / 2, y = this.frame.clientHeight / 2) {
    const [left, top] = [(this.frame.scrollLeft + x) / this.factor, (this.frame.scrollTop + y) / this.factor];
    this.factor = Math.max(1, Math.min(this.factor / Math.sqrt(area), mostScale / this.fitted));
    this.fit(this.fitted);
    this.frame.scrollTo(left * this.factor - x, top * this.factor - y);
  }

  whole() {
    this.zoom(Infinity);
  }
}
