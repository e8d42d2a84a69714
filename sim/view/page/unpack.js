'use strict';
// From the page's block of data to bytes: base64, and LZ4 blocks.

/**
 * The bytes of a base64 text without blanks.
 * @param {string} text
 * @returns {Uint8Array}
 */
function unpackBase64(text) {
    const letters = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/';
    const values = new Uint8Array(128);
    for (let i = 0; i < 64; i++)
        values[letters.charCodeAt(i)] = i;
    const padding = text.endsWith('==') ? 2 : text.endsWith('=') ? 1 : 0;
    const bytes = new Uint8Array(text.length / 4 * 3);
    for (let at = 0, out = 0; at < text.length; at += 4, out += 3) {
        const four = values[text.charCodeAt(at)] << 18 | values[text.charCodeAt(at + 1)] << 12 |
            values[text.charCodeAt(at + 2)] << 6 | values[text.charCodeAt(at + 3)];
        bytes[out] = four >> 16;
        bytes[out + 1] = four >> 8;
        bytes[out + 2] = four;
    }
    return bytes.subarray(0, bytes.length - padding);
}

/**
 * Unpacks one LZ4 block into out and returns how many bytes that gives.
 *
 * A block is a row of: a token (lengths, four bits each; 15 goes on in the bytes that follow), the
 * literals, and, but for the last, how far back and how much to copy (at least 4).
 * @param {Uint8Array} block
 * @param {Uint8Array} out
 * @returns {number}
 */
function unpackLz4(block, out) {
    let at = 0;
    let end = 0;
    /** @param {number} length */
    const longer = (length) => {
        if (length < 15)
            return length;
        let more = 255;
        while (more === 255) {
            more = block[at++];
            length += more;
        }
        return length;
    };
    while (at < block.length) {
        const token = block[at++];
        const literals = longer(token >> 4);
        out.set(block.subarray(at, at + literals), end);
        at += literals;
        end += literals;
        if (at >= block.length)
            break;
        let from = end - (block[at] | block[at + 1] << 8);
        at += 2;
        for (let copy = longer(token & 15) + 4; copy > 0; copy--)
            out[end++] = out[from++];
    }
    return end;
}
