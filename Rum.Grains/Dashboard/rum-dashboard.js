// Adds RUM's tables to Orleans' dashboard, which has no extension points. Text is inserted as text, never as markup.
'use strict';
(() => {
  const SEGMENT = 'Rum.Grains.Segments.SegmentGrain', SESSION = 'Rum.Grains.Sessions.SessionGrain';
  const PERIOD_MS = 1000, SILOS_MAX = 50;
  const { make, bytes, table, update } = RumUsage;

  // The dashboard leaves Log Stream out of its menu when this is set.
  Object.assign(window, { hideTrace: document.currentScript?.dataset.logStream === 'off' });

  async function get(/** @type {string} */ path) {
    // Not relative to the document, whose address may contain a user and password.
    const response = await fetch(new URL(path, location.origin + location.pathname), { cache: 'no-store', signal: AbortSignal.timeout(5000) });
    if (!response.ok) throw new Error((await response.text()).trim() || `HTTP ${response.status}`);
    return response.json();
  }

  async function siloRow(/** @type {{ siloName: string, siloAddress: string }} */ host) {
    const name = Object.assign(make('a', '', host.siloName), { href: `#/host/${host.siloAddress}` });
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

  async function silos(/** @type {string | null} */ only) {
    /** @type {{ siloName: string, siloAddress: string, status: string }[]} */
    const all = (await get('DashboardCounters')).hosts ?? [];
    const hosts = all.filter(host => host.status === 'Active' && (!only || host.siloAddress === only)).sort((a, b) => a.siloName.localeCompare(b.siloName));
    const heads = [
      'Silo', '>Offered', '>Granted', '>Stored', '>Segments', '>Sessions', '>Pages read/s', '>Pages written/s',
      'Transport',
    ];
    const note = `The first ${SILOS_MAX} of ${hosts.length} silos. Each silo's page shows its own figures.`;
    const rows = await Promise.all(hosts.slice(0, SILOS_MAX).map(siloRow));
    return [table(heads, rows), hosts.length > SILOS_MAX ? note : ''];
  }

  /** @param {string} id @param {string} title @param {Node} body */
  function card(id, title, body) {
    const header = make('div', 'card-header', make('h3', 'card-title', title));
    return Object.assign(make('div', 'card', header, make('div', 'card-body', body)), { id });
  }

  const view = new RumUsage.View(query => get(`../rum/api/usage?login=true&${query}`));
  view.dashboard = './';
  const siloPanel = make('div', 'usage', make('div', ''));
  const siloCard = card('rum-silos', 'Remote memory by silo', siloPanel);
  const memory = card('rum-memory', 'Who holds the memory', view.memory);
  const programs = card('rum-sessions', 'Programs', view.programs);
  const data = card('rum-segments', 'Named data', view.data);

  /** What a page of the dashboard gets, and whether above or below its own content. */
  function additions(/** @type {string} */ route) {
    if (route === '' || route === '/') return { above: true, cards: [memory, programs, data, siloCard] };
    if (route === '/silos' || /^\/host\/[^/]+$/.test(route)) return { above: true, cards: [siloCard] };
    if (route === '/grainDetails') return { above: false, cards: [programs, data] };
    if (route === `/grain/${SESSION}`) return { above: false, cards: [programs] };
    return { above: false, cards: route === `/grain/${SEGMENT}` ? [data] : [] };
  }

  async function showSilos(/** @type {string} */ route) {
    const only = route.startsWith('/host/') ? route.slice('/host/'.length) : null;
    const content = await silos(only).catch(error => [`No answer: ${error.message}`]);
    if (route === currentRoute()) update(siloPanel.childNodes[0], make('div', '', ...content));
  }

  const currentRoute = () => decodeURIComponent(location.hash.slice(1));
  const holder = make('div', '');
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
      const route = currentRoute(), page = additions(route);
      above = page.above;
      if (!holder.hasChildNodes()) holder.append(...page.cards);
      attach();
      const showsUsage = page.cards.some(it => it !== siloCard);
      await Promise.all([showsUsage && view.refresh(), page.cards.includes(siloCard) && showSilos(route)]);
      if (mine !== turn) return;
    }
    timer = setTimeout(refresh, PERIOD_MS);
  }

  addEventListener('hashchange', () => { holder.replaceChildren(); refresh(); });
  addEventListener('DOMContentLoaded', () => {
    // Under Grain Details the button is wider than its column, and the state touches its frame.
    document.head.append(make('style', '',
      '@media (min-width: 1200px) { #content .row:has(input[type=button]) > div { flex: 1 1 0; } }',
      '#content .card pre { padding: 1rem; white-space: pre-wrap; overflow-wrap: anywhere; }'));
    new MutationObserver(attach).observe(document.body, { childList: true, subtree: true });
    refresh();
  });
})();
