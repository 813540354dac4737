// Adds RUM's tables to Orleans' dashboard, which has no extension points. Text is inserted as text, never as markup.
'use strict';
(() => {
  const SEGMENT = 'Rum.Grains.Segments.SegmentGrain', SESSION = 'Rum.Grains.Sessions.SessionGrain';
  const PERIOD_MS = 1000, SILOS_MAX = 50, OVERVIEW_ROWS_MAX = 5;

  /** @typedef {string | { text: string, href: string }} Cell */
  /** @typedef {{ id: string, title: string, heads: string[], rows: Cell[][], note: string }} Table */

  // The dashboard leaves Log Stream out of its menu when this is set.
  Object.assign(window, { hideTrace: document.currentScript?.dataset.logStream === 'off' });

  /** @param {string} tag @param {string} css @param {(Node | string)[]} children */
  function make(tag, css, ...children) {
    const element = document.createElement(tag);
    element.className = css;
    element.append(...children);
    return element;
  }

  function bytes(/** @type {number} */ n) {
    const units = ['B', 'KiB', 'MiB', 'GiB', 'TiB', 'PiB'];
    const unit = Math.min(units.length - 1, Math.floor(Math.log2(Math.max(1, n)) / 10));
    return `${Number((n / 1024 ** unit).toFixed(1))} ${units[unit]}`;
  }

  async function get(/** @type {string} */ path) {
    // Not relative to the document, whose address may contain a user and password.
    const response = await fetch(new URL(path, location.origin + location.pathname), { cache: 'no-store', signal: AbortSignal.timeout(5000) });
    if (!response.ok) throw new Error((await response.text()).trim() || `HTTP ${response.status}`);
    // The numbers of tenants' segments and sessions exceed the precision of a JavaScript number.
    return JSON.parse(await response.text(), (_, value, /** @type {any[]} */ ...more) => Number.isInteger(value) && !Number.isSafeInteger(value) ? more[0]?.source ?? value : value);
  }

  /** @returns {Promise<Cell[]>} */
  async function siloRow(/** @type {{ siloName: string, siloAddress: string }} */ host) {
    const name = { text: host.siloName, href: `#/host/${host.siloAddress}` };
    /** @type {{ name: string, value: string }[] | null} */
    const counters = await get(`SiloCounters/${host.siloAddress}`).catch(() => null);
    if (!counters) return [name, 'no answer'];
    const own = new Map(counters.filter(one => one.name.startsWith('rum.')).map(one => [one.name.slice(4), Number(one.value)]));
    if (own.size === 0) return [name, 'no RUM counters'];
    const transports = [...own.keys()].filter(key => key.startsWith('transport.')).map(key => key.split('.')[1]);
    return [
      name,
      ...['offered', 'granted', 'stored'].map(key => bytes(own.get(`bytes.${key}`) ?? 0)),
      ...['segments', 'sessions', 'pages.read.per.second', 'pages.written.per.second'].map(key => (own.get(key) ?? 0).toLocaleString('en')),
      transports.join(', '),
    ];
  }

  /** @returns {Promise<Table>} */
  async function silos(/** @type {string | null} */ only) {
    /** @type {{ siloName: string, siloAddress: string, status: string }[]} */
    const all = (await get('DashboardCounters')).hosts ?? [];
    const hosts = all.filter(host => host.status === 'Active' && (!only || host.siloAddress === only)).sort((a, b) => a.siloName.localeCompare(b.siloName));
    return {
      id: 'rum-silos', title: 'Remote memory',
      heads: ['Silo', 'Offered', 'Granted', 'Stored', 'Segments', 'Sessions', 'Pages read/s', 'Pages written/s', 'Transport'],
      rows: await Promise.all(hosts.slice(0, SILOS_MAX).map(siloRow)),
      note: hosts.length > SILOS_MAX ? `The first ${SILOS_MAX} of ${hosts.length} silos. Each silo's page shows its own figures.` : '',
    };
  }

  const grainLink = (/** @type {string} */ kind, /** @type {number} */ id) => id ? { text: `${kind} ${id}`, href: `?${kind}=${id}#/grainDetails` } : '';
  const listNote = (/** @type {number} */ shown, /** @type {boolean} */ more, /** @type {string} */ none) => shown === 0 ? none : more ? `The first ${shown}. RUM status can search all of them.` : '';

  /** @returns {Promise<Table>} */
  async function segments(/** @type {number} */ limit) {
    /** @type {SegmentPageReport} */
    const page = await get('../rum/api/segments'), shown = page.segments.slice(0, limit);
    return {
      id: 'rum-segments', title: 'Segment grains', heads: ['Grain', 'Key', 'Size', 'Copies', 'Owner', 'Writer'],
      rows: shown.map(s => [grainLink('segment', s.id), s.key || 'anonymous', bytes(s.size_bytes), String(s.copies), grainLink('session', s.owner), grainLink('session', s.writer)]),
      note: listNote(shown.length, page.more || shown.length < page.segments.length, 'Nothing is allocated.'),
    };
  }

  /** @returns {Promise<Table>} */
  async function sessions() {
    /** @type {SessionPageReport} */
    const page = await get('../rum/api/sessions');
    return {
      id: 'rum-sessions', title: 'Session grains', heads: ['Grain', 'Client', 'Tenant', 'Anonymous memory', 'Segments'],
      rows: page.sessions.map(s => [grainLink('session', s.id), s.client, s.tenant, bytes(s.anonymous_bytes), String(s.segments)]),
      note: listNote(page.sessions.length, page.more, 'No program is connected.'),
    };
  }

  /** What a page of the dashboard gets, and whether above or below its own content. */
  function additions(/** @type {string} */ route) {
    if (route === '' || route === '/') return { above: true, tables: [silos(null), segments(OVERVIEW_ROWS_MAX)] };
    if (route === '/silos') return { above: true, tables: [silos(null)] };
    if (/^\/host\/[^/]+$/.test(route)) return { above: true, tables: [silos(route.slice('/host/'.length))] };
    if (route === '/grainDetails') return { above: false, tables: [segments(Infinity), sessions()] };
    return { above: false, tables: route === `/grain/${SEGMENT}` ? [segments(Infinity)] : route === `/grain/${SESSION}` ? [sessions()] : [] };
  }

  function card(/** @type {Table} */ table) {
    const cell = (/** @type {Cell} */ value) => make('td', '', typeof value === 'string' ? value : Object.assign(make('a', '', value.text), { href: value.href }));
    const head = make('thead', '', make('tr', '', ...table.heads.map(text => make('th', 'text-nowrap', text))));
    const body = make('div', 'card-body table-responsive');
    if (table.rows.length) body.append(make('table', 'table mb-0', head, make('tbody', '', ...table.rows.map(row => make('tr', 'text-nowrap', ...row.map(cell))))));
    if (table.note) body.append(make('p', 'mb-0', table.note));
    return Object.assign(make('div', 'card', make('div', 'card-header', make('h3', 'card-title', table.title)), body), { id: table.id });
  }

  // Changes only what differs, so that a link is not replaced under the pointer.
  function update(/** @type {Node} */ shown, /** @type {Node} */ wanted) {
    if (shown.isEqualNode(wanted)) return;
    if (!shown.hasChildNodes() || shown.childNodes.length !== wanted.childNodes.length || !shown.cloneNode().isEqualNode(wanted.cloneNode()))
      shown.parentNode?.replaceChild(wanted, shown);
    else
      [...wanted.childNodes].forEach((child, i) => update(shown.childNodes[i], child));
  }

  const holder = make('div', '', make('div', ''));
  const link = make('li', 'nav-item', Object.assign(make('a', 'nav-link', make('i', 'fa fa-memory nav-icon'), make('p', '', 'RUM status')), { href: '../rum', id: 'rum-link' }));
  const asked = new URLSearchParams(location.search);
  let wanted = asked.has('segment') ? [SEGMENT, asked.get('segment')] : asked.has('session') ? [SESSION, asked.get('session')] : null;
  let above = true, turn = 0, timer = 0;

  // React listens for events, and ignores a value that is set through the element's own property.
  function enter(/** @type {Element} */ field, /** @type {string | null} */ value, /** @type {string} */ event) {
    Object.getOwnPropertyDescriptor(Object.getPrototypeOf(field), 'value')?.set?.call(field, value);
    field.dispatchEvent(new Event(event, { bubbles: true }));
  }

  // The dashboard replaces its content with each page.
  function attach() {
    if (!link.isConnected) document.querySelector('#menu li:last-child')?.before(link);
    const content = document.querySelector('#content .app-content > .container-fluid');
    if (content && holder !== (above ? content.firstChild : content.lastChild)) content[above ? 'prepend' : 'append'](holder);
    const type = document.querySelector('#content select'), id = document.querySelector('#content input[type=text]');
    if (wanted && type && id && location.hash === '#/grainDetails') {
      enter(type, wanted[0], 'change');
      enter(id, wanted[1], 'input');
      wanted = null;
      /** @type {HTMLElement | null} */ (document.querySelector('#content input[type=button]'))?.click();
    }
  }

  async function refresh() {
    const mine = ++turn;
    clearTimeout(timer);
    if (!document.hidden) {
      const page = additions(decodeURIComponent(location.hash.slice(1)));
      const cards = await Promise.all(page.tables.map(table => table.then(card, error => card({ id: '', title: 'Remote memory', heads: [], rows: [], note: `No answer: ${error.message}` }))));
      if (mine !== turn) return;
      above = page.above;
      update(holder.childNodes[0], make('div', '', ...cards));
      attach();
    }
    timer = setTimeout(refresh, PERIOD_MS);
  }

  addEventListener('hashchange', () => { holder.replaceChildren(make('div', '')); refresh(); });
  addEventListener('DOMContentLoaded', () => {
    // Under Grain Details the button is wider than its column, and the state touches its frame.
    document.head.append(make('style', '', '@media (min-width: 1200px) { #content .row:has(input[type=button]) > div { flex: 1 1 0; } } #content .card pre { padding: 1rem; }'));
    new MutationObserver(attach).observe(document.body, { childList: true, subtree: true });
    refresh();
  });
})();
