// What the panels of /rum and of Orleans' dashboard are made of. Names are users' text, and are inserted only as text.
'use strict';
// eslint-disable-next-line no-unused-vars -- the other scripts use it
const RumParts = (() => {
  const TIMEOUT_MS = 8000;

  // Red, amber and green are kept for health.
  const COLORS = ['#2563eb', '#a855f7', '#0891b2', '#64748b', '#4338ca', '#86198f', '#075985', '#7c83f0'];

  /** @typedef {Node | string} Content */

  /** @param {string} tag @param {string} css @param {Content[]} children */
  function make(tag, css, ...children) {
    const element = document.createElement(tag);
    if (css) element.className = css;
    element.append(...children);
    return element;
  }

  /** @param {string} tag @param {Record<string, string | number>} attributes @param {Content[]} children */
  function svg(tag, attributes, ...children) {
    const element = document.createElementNS('http://www.w3.org/2000/svg', tag);
    for (const [name, value] of Object.entries(attributes)) element.setAttribute(name, String(value));
    element.append(...children);
    return element;
  }

  /** Changes only what differs, so that a link keeps the focus. @param {Node} shown @param {Node} wanted */
  function update(shown, wanted) {
    if (shown.isEqualNode(wanted)) return;
    const alike = shown.hasChildNodes() && shown.childNodes.length === wanted.childNodes.length
      && shown.cloneNode().isEqualNode(wanted.cloneNode());
    if (alike) [...wanted.childNodes].forEach((child, i) => update(shown.childNodes[i], child));
    else shown.parentNode?.replaceChild(wanted, shown);
  }

  function bytes(/** @type {number} */ n) {
    const units = ['B', 'KiB', 'MiB', 'GiB', 'TiB', 'PiB'];
    const unit = Math.min(units.length - 1, Math.floor(Math.log2(Math.max(1, n)) / 10));
    return `${Number((n / 1024 ** unit).toFixed(unit > 2 ? 2 : 1))} ${units[unit]}`;
  }

  function time(/** @type {number} */ ns) {
    const unit = ns >= 1e9 ? 3 : ns >= 1e6 ? 2 : ns >= 1e3 ? 1 : 0;
    return `${Number((ns / 1000 ** unit).toPrecision(3))} ${['ns', 'µs', 'ms', 's'][unit]}`;
  }

  const count = (/** @type {number} */ n) => n.toLocaleString('en');
  const button = (/** @type {string} */ name, /** @type {string} */ value, /** @type {string} */ text) =>
    Object.assign(make('button', '', text), { name, value });
  const plural = (/** @type {number} */ n, /** @type {string} */ what) => `${count(n)} ${what}${n === 1 ? '' : 's'}`;
  const color = (/** @type {number} */ silo) => COLORS[(silo - 1) % COLORS.length];
  const clock = (/** @type {number} */ timeMs) => new Date(timeMs).toLocaleTimeString([], { hour12: false });

  /** A word in the color of a state of health. @param {string} health */
  function badge(health, text = health) {
    const element = make('span', 'health-badge', text);
    element.dataset.health = health;
    return element;
  }

  /** Segments of a bar, as shares of its length. @param {number} whole @param {Record<string, number>} parts */
  function bar(whole, parts) {
    let x = 0;
    const rects = Object.entries(parts).map(([css, size]) => {
      const width = 100 * size / Math.max(1, whole);
      return svg('rect', { class: `usage-${css}`, x: (x += width) - width, width, height: 1 });
    });
    const box = { class: 'usage-bar', viewBox: '0 0 100 1', preserveAspectRatio: 'none', 'aria-hidden': 'true' };
    return svg('svg', box, ...rects);
  }

  /**
   * The second column holds the memory, and a last row what the list leaves out. A head with '>' is of figures.
   * @param {string[]} heads @param {Content[][]} rows @param {Remainder} [rest]
   */
  function table(heads, rows, rest) {
    const row = (/** @type {string} */ tag, /** @type {Content[]} */ cells) =>
      make('tr', '', ...heads.map((head, i) => make(tag, head[0] === '>' ? 'usage-figure' : '', cells[i] ?? '')));
    const more = rest?.count ? [[button('more', '', `${count(rest.count)} more`), bytes(rest.bytes)]] : [];
    return make('div', 'usage-scroll', make('table', '',
      make('thead', '', row('th', heads.map(head => head.replace('>', '')))),
      make('tbody', '', ...[...rows, ...more].map(cells => row('td', cells)))));
  }

  /** Reads JSON at a relative path, so that a proxy may add a prefix. @param {string} path */
  async function get(path) {
    // The document's own address may contain a user and password, which fetch refuses.
    const address = new URL(path, location.origin + location.pathname);
    const response = await fetch(address, { cache: 'no-store', signal: AbortSignal.timeout(TIMEOUT_MS) })
      .catch(() => { throw new Error('this silo does not answer'); });
    if (response.ok) return response.json();
    const isPlain = response.headers.get('Content-Type')?.startsWith('text/plain');
    throw new Error((isPlain && (await response.text()).trim()) || `this silo or its proxy returns HTTP ${response.status}`);
  }

  /**
   * Repeats a refresh while the page is visible. Each has its own loop, so one that hangs delays no other.
   * @param {() => unknown} refresh
   */
  function repeat(refresh, periodMs = 1000) {
    let busy = false;
    async function tick() {
      if (document.hidden || busy) return;
      busy = true;
      try { await refresh(); } finally { busy = false; }
    }
    document.addEventListener('visibilitychange', tick);
    addEventListener('hashchange', tick);
    setInterval(tick, periodMs);
    tick();
  }

  /** Says of an element, while it cannot be refreshed, how old its content is. */
  class Freshness {
    #note = make('p', 'old-note');
    #atMs = 0;

    /** @param {HTMLElement} element */
    constructor(element) {
      this.element = element;
    }

    renew() {
      this.#atMs = Date.now();
      this.#note.remove();
      this.element.classList.remove('old');
    }

    /** @param {string} why */
    fail(why) {
      this.#note.textContent = this.#atMs ? `Old data from ${clock(this.#atMs)}: ${why}.` : `No data: ${why}.`;
      this.element.prepend(this.#note);
      this.element.classList.add('old');
    }
  }

  class Panel extends Freshness {
    #body = make('div', '', make('div', ''));

    /** @param {Node[]} footer */
    constructor(...footer) {
      super(make('div', 'usage'));
      this.element.append(this.#body, ...footer);
    }

    /** @param {Content[]} content */
    show(...content) {
      update(this.#body.childNodes[0], make('div', '', ...content));
      this.renew();
    }
  }

  return {
    Freshness, Panel, make, svg, update, bytes, time, count, plural, color, clock, badge, button, bar, table,
    get, repeat,
  };
})();
