// Builds and updates elements. A string always becomes a text node, so data is never parsed as markup.

/** @typedef {Node | string} Content */
/** @typedef {Record<string, string | number>} Attributes */
/** @typedef {'good' | 'warn' | 'bad' | 'accent' | 'second' | 'plain'} Tone */

/** A cell with more characters may wrap anywhere. Shorter ones stay whole when a long neighbor takes the width. */
const SHORT_CELL = 12;
/** A table with more columns needs the whole width of a desktop window. */
const FEW_COLUMNS = 5;

/** @param {string} id */
export const byId = id => document.getElementById(id);

/** @param {string} id an input or a select */
export const valueOf = id => /** @type {HTMLInputElement} */ (byId(id)).value;

/**
 * Passes each button that is clicked within an element, whose content may be replaced.
 * @type {(id: string, clicked: (button: HTMLButtonElement) => void) => void}
 */
export const onButton = (id, clicked) =>
  byId(id).addEventListener('click', ({ target }) => target instanceof HTMLButtonElement && clicked(target));

/** @type {(namespace: string) => (tag: string, attributes?: Attributes, ...children: Content[]) => Element} */
const builder = namespace => (tag, attributes = {}, ...children) => {
  const element = document.createElementNS(namespace, tag);
  Object.entries(attributes).forEach(([name, value]) => element.setAttribute(name, String(value)));
  element.append(...children);
  return element;
};

export const html = builder('http://www.w3.org/1999/xhtml');
export const svg = builder('http://www.w3.org/2000/svg');

/** @type {(tone: Tone, text: string) => Element} */
export const badge = (tone, text) => html('span', { class: `badge ${tone}` }, text);

/** @param {string} text */
export const note = text => html('p', { class: 'muted' }, text);

/** @type {(tone: Tone, title: string, ...body: Content[]) => Element} */
export const notice = (tone, title, ...body) =>
  html('div', { class: `notice ${tone}` }, html('strong', {}, title), html('p', {}, ...body));

/**
 * @template T
 * @param {T[]} rows
 * @param {string} empty the text to show if there are no rows
 * @param {[title: string, cell: (row: T) => Content, style?: 'number' | 'prose'][]} columns
 */
export function table(rows, empty, columns) {
  if (rows.length === 0) return note(empty);
  const titles = columns.map(([title, , style = '']) => html('th', { scope: 'col', class: style }, title));
  const body = rows.map(row => html('tr', {}, ...columns.map(([title, content, style = '']) => {
    const cell = html('td', { class: style, 'data-title': title }, content(row));
    cell.classList.toggle('long', style !== 'number' && cell.textContent.length > SHORT_CELL);
    return cell;
  })));
  return html('div', { class: columns.length > FEW_COLUMNS ? 'table many' : 'table' },
    html('table', {}, html('thead', {}, html('tr', {}, ...titles)), html('tbody', {}, ...body)));
}

/**
 * Sets an element's content. Unchanged nodes stay, so that focus and selected text survive a refresh and screen
 * readers announce only changes. If the focused element goes, the focus moves to this one, not to the top of the page.
 * @param {string} id
 * @param {...Content} content
 */
export function show(id, ...content) {
  const target = byId(id);
  const focused = target.contains(document.activeElement) ? document.activeElement : undefined;
  patch(target, html('div', {}, ...content));
  if (focused?.isConnected === false) {
    target.tabIndex = -1;
    target.focus({ preventScroll: true });
  }
}

/** @type {(target: Element, source: Element) => void} */
function patch(target, source) {
  const wanted = [...source.childNodes];
  wanted.forEach((next, index) => {
    const old = target.childNodes[index];
    if (old instanceof HTMLDetailsElement && next instanceof HTMLDetailsElement) next.open = old.open;
    if (!old) target.append(next);
    else if (!old.cloneNode().isEqualNode(next.cloneNode())) old.replaceWith(next);
    else if (old instanceof Element && next instanceof Element) patch(old, next);
  });
  while (target.childNodes.length > wanted.length) target.lastChild.remove();
}
