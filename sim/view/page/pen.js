'use strict';
// What a picture is drawn with: a canvas, or an SVG file. Both take the same few strokes.

/** Widths of letters as a share of their size: good enough to place text, and the same everywhere. */
const LETTER = 0.56;
const BOLD = 1.12; // times as wide
const FONT = "system-ui, -apple-system, 'Segoe UI', Roboto, 'Noto Sans', 'DejaVu Sans', sans-serif";

/** @type {number[]} */
const SOLID = [];
const DASHED = [6, 4];
const DOTTED = [1.5, 3];

/**
 * @param {string} text
 * @param {number} size
 */
function textWidth(text, size) {
    return text.length * size * LETTER;
}

/** @typedef {CanvasPen | SvgPen} Pen */

class CanvasPen {
    /** @param {CanvasRenderingContext2D} context */
    constructor(context) {
        this.context = context;
        /** @type {Object<string, string>} */
        this.fonts = {};
    }

    start() {
        this.context.beginPath();
    }

    /**
     * @param {number} x
     * @param {number} y
     */
    move(x, y) {
        this.context.moveTo(x, y);
    }

    /**
     * @param {number} x
     * @param {number} y
     */
    to(x, y) {
        this.context.lineTo(x, y);
    }

    /**
     * @param {string} color
     * @param {number} width
     * @param {number[]} dash
     */
    stroke(color, width, dash = SOLID) {
        this.context.strokeStyle = color;
        this.context.lineWidth = width;
        this.context.setLineDash(dash);
        this.context.stroke();
    }

    /** @param {string} color */
    fill(color) {
        this.context.fillStyle = color;
        this.context.fill();
    }

    /**
     * @param {number} x
     * @param {number} y
     * @param {number} w
     * @param {number} h
     * @param {string} color
     */
    rect(x, y, w, h, color) {
        this.context.fillStyle = color;
        this.context.fillRect(x, y, w, h);
    }

    /** @param {number} alpha of all that follows */
    fade(alpha) {
        this.context.globalAlpha = alpha;
    }

    /**
     * @param {number} x
     * @param {number} y of the middle
     * @param {string} text
     * @param {string} color
     * @param {number} size
     * @param {CanvasTextAlign} align
     * @param {boolean} bold
     */
    text(x, y, text, color, size = 11, align = 'left', bold = false) {
        const key = `${bold ? 600 : 400} ${size}px`;
        this.context.font = this.fonts[key] ??= `${key} ${FONT}`;
        this.context.textAlign = align;
        this.context.textBaseline = 'middle';
        this.context.fillStyle = color;
        this.context.fillText(text, x, y);
    }

    /**
     * What follows is drawn in this box only, until unclip.
     * @param {number} x
     * @param {number} y
     * @param {number} w
     * @param {number} h
     */
    clip(x, y, w, h) {
        this.context.save();
        this.context.beginPath();
        this.context.rect(x, y, w, h);
        this.context.clip();
    }

    unclip() {
        this.context.restore();
    }
}

class SvgPen {
    constructor() {
        /** @type {string[]} */
        this.parts = [];
        this.path = '';
        this.alpha = '';
        this.clips = 0;
    }

    start() {
        this.path = '';
    }

    /**
     * @param {number} x
     * @param {number} y
     */
    move(x, y) {
        this.path += `M${SvgPen.short(x)} ${SvgPen.short(y)}`;
    }

    /**
     * @param {number} x
     * @param {number} y
     */
    to(x, y) {
        this.path += `L${SvgPen.short(x)} ${SvgPen.short(y)}`;
    }

    /**
     * @param {string} color
     * @param {number} width
     * @param {number[]} dash
     */
    stroke(color, width, dash = SOLID) {
        const dashes = dash.length > 0 ? ` stroke-dasharray="${dash.join(' ')}"` : '';
        this.parts.push(`<path d="${this.path}" fill="none" stroke="${color}" stroke-width="${width}"${dashes}${this.alpha}/>`);
    }

    /** @param {string} color */
    fill(color) {
        this.parts.push(`<path d="${this.path}" fill="${color}"${this.alpha}/>`);
    }

    /**
     * @param {number} x
     * @param {number} y
     * @param {number} w
     * @param {number} h
     * @param {string} color
     */
    rect(x, y, w, h, color) {
        const {short} = SvgPen;
        this.parts.push(`<rect x="${short(x)}" y="${short(y)}" width="${short(w)}" height="${short(h)}" fill="${color}"${this.alpha}/>`);
    }

    /** @param {number} alpha */
    fade(alpha) {
        this.alpha = alpha < 1 ? ` opacity="${alpha}"` : '';
    }

    /**
     * @param {number} x
     * @param {number} y
     * @param {string} text
     * @param {string} color
     * @param {number} size
     * @param {CanvasTextAlign} align
     * @param {boolean} bold
     */
    text(x, y, text, color, size = 11, align = 'left', bold = false) {
        const anchor = {center: 'middle', right: 'end'}[/** @type {string} */ (align)];
        this.parts.push(`<text x="${SvgPen.short(x)}" y="${SvgPen.short(y + size * 0.35)}" fill="${color}"` +
            `${size === 11 ? '' : ` font-size="${size}"`}${anchor ? ` text-anchor="${anchor}"` : ''}` +
            `${bold ? ' font-weight="600"' : ''}${this.alpha}>${SvgPen.plain(text)}</text>`);
    }

    /**
     * @param {number} x
     * @param {number} y
     * @param {number} w
     * @param {number} h
     */
    clip(x, y, w, h) {
        const name = `c${++this.clips}`;
        this.parts.push(`<clipPath id="${name}"><rect x="${x}" y="${y}" width="${w}" height="${h}"/></clipPath>` +
            `<g clip-path="url(#${name})">`);
    }

    unclip() {
        this.parts.push('</g>');
    }

    /**
     * The whole file.
     * @param {number} width
     * @param {number} height
     * @param {string} title
     * @param {string} page the color behind it
     */
    file(width, height, title, page) {
        return `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${width} ${height}" width="${width}" height="${height}" ` +
            `font-family="${FONT.replaceAll('"', "'")}" font-size="11"><title>${SvgPen.plain(title)}</title>` +
            `<rect width="100%" height="100%" fill="${page}"/>\n${this.parts.join('\n')}\n</svg>\n`;
    }

    /** @param {number} number */
    static short(number) {
        return String(Math.round(number * 10) / 10);
    }

    /** @param {string} text */
    static plain(text) {
        return text.replaceAll('&', '&amp;').replaceAll('<', '&lt;');
    }
}
