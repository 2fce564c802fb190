// A canvas on which no text covers another. Texts get their places in the order in which they are
// written, and are painted last, above all lines.

/** @typedef {{colour?: string, ground?: string, bold?: boolean, room?: number}} TextStyle */

export const [INK, FAINT, RED, ORANGE] = ['#1c2430', '#566070', '#b3141f', '#9a3412'];
export const LINE_HEIGHT = 13;
// The room at the left for the names of lanes and of scales.
export const GUTTER = 84;

/** @param {TextStyle} style */
const fontOf = ({ bold }) => `${bold ? 'bold ' : ''}11px system-ui, sans-serif`;

export class Sheet {
  /** @param {HTMLCanvasElement} canvas */
  constructor(canvas) {
    this.canvas = canvas;
    this.pen = /** @type {CanvasRenderingContext2D} */ (canvas.getContext('2d'));
    this.width = 0;
    /** @type {{text: string, x: number, y: number, width: number, style: TextStyle}[]} */
    this.texts = [];
  }

  /** Clears the sheet. @param {number} height */
  begin(height) {
    const { canvas, pen } = this;
    canvas.style.height = `${height}px`;
    this.width = canvas.clientWidth;
    canvas.width = this.width * devicePixelRatio;
    canvas.height = height * devicePixelRatio;
    pen.scale(devicePixelRatio, devicePixelRatio);
    pen.textBaseline = 'middle';
    this.texts = [];
  }

  /**
   * @param {string} colour
   * @param {number} x @param {number} y @param {number} width @param {number} height
   */
  box(colour, x, y, width, height) {
    this.pen.fillStyle = colour;
    this.pen.fillRect(x, y, width, height);
  }

  /** @param {string} text @param {TextStyle} style */
  widthOf(text, style = {}) {
    this.pen.font = fontOf(style);
    return this.pen.measureText(text).width;
  }

  /**
   * Shortens the text to the style's room, by whole words: a part of a number would be misread.
   * @param {string} text @param {TextStyle} style
   */
  fitted(text, style) {
    const words = text.split(' ');
    for (let count = words.length; count > 0; count--) {
      const first = words.slice(0, count).join(' ');
      const part = count < words.length ? first.replace(/,?$/, '\u2026') : first;
      if (this.widthOf(part, style) <= (style.room ?? Infinity)) return part;
    }
    return '';
  }

  /**
   * Writes the text unless its place is taken, and returns whether it did.
   * @param {string} whole @param {number} x of its left @param {number} y of its middle
   * @param {TextStyle} style
   */
  write(whole, x, y, style = {}) {
    const text = this.fitted(whole, style);
    const width = this.widthOf(text, style);
    const taken = this.texts.some(
      (other) =>
        x < other.x + other.width + 5 &&
        other.x < x + width + 5 &&
        Math.abs(other.y - y) < LINE_HEIGHT,
    );
    if (!text || taken || x + width > this.width) return false;
    this.texts.push({ text, x, y, width, style });
    return true;
  }

  /** Keeps later texts away from a point. @param {number} x @param {number} y */
  keepFree(x, y) {
    this.texts.push({ text: '', x, y, width: 0, style: {} });
  }

  /** Paints the texts. */
  finish() {
    for (const { text, x, y, width, style } of this.texts) {
      if (!text) continue;
      if (style.ground) this.box(style.ground, x - 2, y - 7, width + 4, LINE_HEIGHT);
      this.pen.font = fontOf(style);
      this.pen.fillStyle = style.colour ?? INK;
      this.pen.fillText(text, x, y);
    }
  }
}
