/* elements.js: small helpers around the elements of the page. What comes from servers becomes text, never markup. */
"use strict";

/**
 * @param {string} id
 * @returns {HTMLElement}
 */
function byId(id) {
    const element = document.getElementById(id);
    if (!element) {
        throw new Error(`the page has no ${id}`);
    }
    return element;
}

/**
 * Leaves the element alone if it says so already: a selection in it stays.
 * @param {Element} element
 * @param {string} text
 */
function setText(element, text) {
    if (element.textContent !== text) {
        element.textContent = text;
    }
}

/**
 * The same, with commands in it as such: "Replace it: kvcli replace 3 NEW-ID HOST:PORT."
 * @param {Element} element
 * @param {string} text
 */
function setAdvice(element, text) {
    if (element.textContent === text) {
        return;
    }
    const parts = text.split(/([:(] ?)((?:kvcli|kvd) [^.)]*)/); /* what stands before, the sign, the command, ... */
    element.replaceChildren(...parts.map((part, i) => {
        const code = i % 3 === 2 ? document.createElement("code") : null;
        code?.append(part);
        return code || part;
    }));
}

/** Parts of a template have names (data-of). An element with its parts. */
class Piece {
    /** @param {string} template */
    constructor(template) {
        const content = /** @type {HTMLTemplateElement} */ (byId(template)).content;
        this.element = /** @type {HTMLElement} */ (document.importNode(content, true).firstElementChild);
    }

    /**
     * @param {string} name
     * @returns {HTMLElement}
     */
    part(name) {
        const part = this.element.querySelector(`[data-of="${name}"]`);
        if (!part) {
            throw new Error(`the template has no ${name}`);
        }
        return /** @type {HTMLElement} */ (part);
    }

    /**
     * Parts without text take no room.
     * @param {Record<string, string>} texts
     */
    say(texts) {
        for (const [name, text] of Object.entries(texts)) {
            const part = this.part(name);
            setText(part, text);
            part.hidden = text === "";
        }
    }
}

/**
 * Makes `list` hold exactly these, in this order, and moves only what is out of place.
 * @param {Element} list
 * @param {Element[]} elements
 */
function arrange(list, elements) {
    for (const old of [...list.children].filter(child => !elements.includes(child))) {
        old.remove();
    }
    elements.forEach((element, i) => {
        if (list.children[i] !== element) {
            list.insertBefore(element, list.children[i] || null);
        }
    });
}

const SVG = "http://www.w3.org/2000/svg";

/**
 * @param {string} name
 * @param {Record<string, string | number>} attributes
 * @param {string} [text]
 */
function drawing(name, attributes, text) {
    const element = document.createElementNS(SVG, name);
    for (const [key, value] of Object.entries(attributes)) {
        element.setAttribute(key, String(value));
    }
    if (text !== undefined) {
        element.textContent = text;
    }
    return element;
}

/** For those who asked their system for less motion, things are just in their new place. */
const likesStillness = matchMedia("(prefers-reduced-motion: reduce)");

/**
 * @param {Element} element
 * @param {Keyframe[]} frames
 * @param {number} duration
 */
function move(element, frames, duration) {
    if (!likesStillness.matches && !document.hidden) {
        element.animate(frames, { duration, easing: "cubic-bezier(0.2, 0.8, 0.2, 1)" });
    }
}
