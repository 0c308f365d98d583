// Keeps the focus and the result of an action in view, also beside the boxes that are pinned to the window's edges.
import { byId, html, onButton, show } from './dom.js';

/** Leaves space for the focus outline and for the offset of the connection notice. */
const MARGIN_PIXELS = 12;

/**
 * Moves the focus to a list and shows its start.
 * @param {string} id
 */
export function goTo(id) {
  byId(id).tabIndex = -1;
  byId(id).focus({ preventScroll: true });
  byId(id).scrollIntoView();
}

/** Makes the browser scroll a focused control clear of the pinned boxes, whose heights vary. */
export function avoidPinnedBoxes() {
  const answers = [...document.querySelectorAll('.answer')];
  /** @param {Element[]} boxes */
  const padding = boxes => `${Math.max(...boxes.map(box => box.offsetHeight)) + MARGIN_PIXELS}px`;
  const observer = new ResizeObserver(changes => {
    document.documentElement.style.scrollPaddingTop = padding([byId('connection')]);
    document.documentElement.style.scrollPaddingBottom = padding(answers);
    const focused = document.activeElement;
    if (focused.tabIndex >= 0 && changes.some(({ target }) => covers(target, focused))) {
      focused.scrollIntoView({ block: 'nearest' });
    }
  });
  [byId('connection'), ...answers].forEach(box => observer.observe(box));
}

/** @type {(box: Element, control: Element) => boolean} */
function covers(box, control) {
  const [over, under] = [box, control].map(element => element.getBoundingClientRect());
  return !box.contains(control) && over.top < under.bottom && under.top < over.bottom;
}

/** The answer to a button in a list. It is pinned to the bottom of the window until it is dismissed. */
export class Answer {
  #id;
  /** @type {HTMLElement | undefined} */
  #button;

  /**
   * @param {string} id the element that holds the answer
   * @param {string} list the element that holds the buttons
   * @param {() => void} [dismissed]
   */
  constructor(id, list, dismissed) {
    this.#id = id;
    const dismiss = () => {
      const hadFocus = byId(id).contains(document.activeElement);
      this.show();
      if (hadFocus && this.#button?.isConnected) this.#button.focus();
      else if (hadFocus) goTo(list);
      dismissed?.();
    };
    onButton(id, dismiss);
    addEventListener('keydown', ({ key }) => key === 'Escape' && byId(id).hasChildNodes() && dismiss());
  }

  /** @param {...Element} content nothing, to remove the answer */
  show(...content) {
    const parts = [html('button', { type: 'button' }, 'Dismiss'), html('div', { class: 'scroll' }, ...content)];
    show(this.#id, ...(content.length ? parts : []));
  }

  /**
   * Scrolls until the answer is whole and does not cover its button.
   * @param {HTMLElement} button
   */
  reveal(button) {
    this.#button = button;
    const answer = byId(this.#id);
    const row = button.isConnected ? button.closest('tr') : undefined;
    if (row) scrollBy(0, Math.max(0, row.getBoundingClientRect().bottom + answer.offsetHeight - innerHeight));
    else if (!isInWindow(answer)) answer.scrollIntoView({ block: 'nearest' });
  }
}

/** @param {Element} element */
function isInWindow(element) {
  const { top, bottom } = element.getBoundingClientRect();
  return top >= 0 && bottom <= innerHeight;
}
