// Steps through a list whose pages each name the position of the next.
import { byId, html, show } from './dom.js';
import { goTo } from './focus.js';

const PAGE_SIZE = 25;

export class Pager {
  /** @type {string[]} the positions of this page and those before it */
  #positions = [];
  /** @type {string | undefined} */
  #next;
  #id;

  /**
   * @param {string} list the element that holds the list. The buttons are in the one with the suffix `-pages`
   * @param {() => void} turned
   */
  constructor(list, turned) {
    this.#id = `${list}-pages`;
    byId(this.#id).addEventListener('click', ({ target }) => {
      if (!(target instanceof HTMLButtonElement)) return;
      if (target.name === 'previous') this.#positions.pop();
      else if (this.#next) this.#positions.push(this.#next);
      this.#next = undefined;
      goTo(list);
      turned();
    });
  }

  /** Returns the parameters that request the current page. */
  query() {
    return { limit: String(PAGE_SIZE), ...(this.#positions.length ? { after: this.#positions.at(-1) } : {}) };
  }

  /** @param {string} [next] the position that the current page's response names */
  show(next) {
    this.#next = next;
    const first = this.#positions.length === 0;
    byId(this.#id).hidden = first && !next;
    show(this.#id, html('p', { class: 'muted' }, `Page ${this.#positions.length + 1}`),
      html('button', { type: 'button', name: 'previous', ...(first ? { disabled: '' } : {}) }, 'Previous'),
      html('button', { type: 'button', name: 'next', ...(next ? {} : { disabled: '' }) }, 'Next'));
  }

  reset() {
    this.#positions = [];
    this.show();
  }
}
