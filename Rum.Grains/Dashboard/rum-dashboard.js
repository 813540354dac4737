// Adds RUM's tables to Orleans' dashboard, which has no extension points. Text is inserted as text, never as markup.
'use strict';
(() => {
  const SEGMENT = 'Rum.Grains.Segments.SegmentGrain', SESSION = 'Rum.Grains.Sessions.SessionGrain';
  const RING_PERIOD_MS = 3000, OLD_AFTER_MS = 5000, SILOS_MAX = 50;
  const { Panel, make, bytes, count, clock, table, get, repeat } = RumParts;

  // The dashboard leaves Log Stream out of its menu when this is set.
  Object.assign(window, { hideTrace: document.currentScript?.dataset.logStream === 'off' });

  /** Each silo's counters as Orleans last delivered them, by RUM's number of the silo.
   * @type {Map<number, { address: string, atMs: number, values: Map<string, number> }>} */
  const counters = new Map();
  /** The addresses that are being asked. @type {Set<string>} */
  const asking = new Set();
  const chosenHost = () => currentRoute().match(/^\/host\/([^/]+)$/)?.[1];

  async function readCounters(/** @type {string} */ address, /** @type {string} */ name) {
    if (asking.has(address)) return;
    asking.add(address);
    /** @type {{ name: string, value: string }[]} */
    const all = await get(`SiloCounters/${address}`).catch(() => null) ?? [];
    asking.delete(address);
    const values = new Map(all.filter(it => it.name.startsWith('rum.'))
      .map(it => [it.name.slice(4), Number(it.value)]));
    // A silo before 0.4 does not report its number.
    const silo = values.get('silo.id') ?? health.report?.silos.find(it => it.name === name)?.id;
    if (silo && values.size) counters.set(silo, { address, atMs: Date.now(), values });
    showSilos();
  }

  // It waits for no silo: a failure shows as old counters.
  async function refreshCounters() {
    /** @type {{ siloName: string, siloAddress: string, status: string }[]} */
    const all = (await get('DashboardCounters').catch(() => null))?.hosts ?? [];
    const listed = new Set(health.report?.silos.slice(0, SILOS_MAX).map(it => it.name)), only = chosenHost();
    const hosts = all.filter(it => it.status === 'Active' && (!only || it.siloAddress === only))
      .sort((a, b) => Number(listed.has(b.siloName)) - Number(listed.has(a.siloName)));
    for (const host of hosts.slice(0, SILOS_MAX)) readCounters(host.siloAddress, host.siloName);
  }

  function siloRow(/** @type {SiloHealth} */ silo) {
    const known = counters.get(silo.id);
    const facts = [health.condition(silo), bytes(silo.offered_bytes), bytes(silo.charged_bytes)];
    if (!known) return [silo.name, ...facts, ...Array(6).fill('–')];
    const { address, atMs, values } = known;
    const name = Object.assign(make('a', '', silo.name), { href: `#/host/${address}` });
    const figures = [
      bytes(values.get('bytes.stored') ?? 0),
      ...['segments', 'sessions', 'pages.read.per.second', 'pages.written.per.second']
        .map(key => count(values.get(key) ?? 0)),
      [...values.keys()].filter(key => key.startsWith('transport.')).map(key => key.split('.')[1]).join(', '),
    ];
    if (Date.now() - atMs < OLD_AFTER_MS) return [name, ...facts, ...figures];
    return [make('span', '', name, make('small', '', `old data from ${clock(atMs)}`)), ...facts,
      ...figures.map(text => make('span', 'old', make('span', '', text)))];
  }

  // The rows are the council's, because Orleans forgets a dead silo.
  function showSilos() {
    if (health.failure) return siloPanel.fail(health.failure);
    const only = chosenHost();
    const silos = (health.report?.silos ?? []).filter(it => !only || counters.get(it.id)?.address === only);
    const heads = [
      'Silo', 'State', '>Offered', '>Granted', '>Stored', '>Segments', '>Sessions', '>Pages read/s', '>Pages written/s',
      '>Transport',
    ];
    const note = `The first ${SILOS_MAX} of ${silos.length} silos. Each silo's page shows its own figures.`;
    siloPanel.show(table(heads, silos.slice(0, SILOS_MAX).map(siloRow)), silos.length > SILOS_MAX ? note : '');
  }

  /** @param {string} id @param {string} title @param {Node} body */
  function card(id, title, body) {
    const header = make('div', 'card-header', make('h3', 'card-title', title));
    return Object.assign(make('div', 'card', header, make('div', 'card-body', body)), { id });
  }

  const view = new RumUsage.View(query => get(`../rum/api/usage?login=true&${query}`));
  view.dashboard = './';
  const health = new RumHealth(() => get('../rum/api/health'));
  const ring = new RumRing(query => get(`../rum/api/placement?${query}`), () => health.report?.silos ?? []);
  const ringCard = card('rum-ring', 'Hash ring', ring.element);
  view.locate = (title, segments) => {
    if (!ringCard.isConnected) holder.append(ringCard);
    ring.choose(title, segments);
  };
  const siloPanel = new Panel();
  const siloCard = card('rum-silos', 'Remote memory by silo', siloPanel.element);
  const memory = card('rum-memory', 'Who holds the memory', view.memory);
  const programs = card('rum-sessions', 'Programs', view.programs);
  const data = card('rum-segments', 'Named data', view.data);

  /** What a page of the dashboard gets, and whether above or below its own content. */
  function additions(/** @type {string} */ route) {
    if (route === '' || route === '/') return { above: true, cards: [siloCard, memory, programs, data, ringCard] };
    if (route === '/silos') return { above: true, cards: [siloCard, ringCard] };
    if (chosenHost()) return { above: true, cards: [siloCard] };
    if (route === '/grainDetails') return { above: false, cards: [programs, data] };
    if (route === `/grain/${SESSION}`) return { above: false, cards: [programs] };
    return { above: false, cards: route === `/grain/${SEGMENT}` ? [data] : [] };
  }

  const currentRoute = () => decodeURIComponent(location.hash.slice(1));
  const holder = make('div', '');
  const banner = Object.assign(make('div', '', health.element), { id: 'rum-banner' });
  const link = make('li', 'nav-item', Object.assign(make('a', 'nav-link', make('i', 'fa fa-memory nav-icon'), make('p', '', 'RUM status')), { href: '../rum', id: 'rum-link' }));
  const asked = new URLSearchParams(location.search);
  let wanted = asked.has('segment') ? [SEGMENT, asked.get('segment')] : asked.has('session') ? [SESSION, asked.get('session')] : null;
  let above = true;

  // React listens for events, and ignores a value that is set through the element's own property.
  function enter(/** @type {Element} */ field, /** @type {string | null} */ value, /** @type {string} */ event) {
    Object.getOwnPropertyDescriptor(Object.getPrototypeOf(field), 'value')?.set?.call(field, value);
    field.dispatchEvent(new Event(event, { bubbles: true }));
  }

  // Grain Details shows JSON that escapes all but ASCII. What is invisible stays escaped.
  function showNames() {
    for (const { firstChild: text } of document.querySelectorAll('#content .card pre')) {
      const plain = text?.nodeValue?.replace(/\\\\|(?:\\u[0-9a-f]{4})+/gi, escaped => {
        const decoded = JSON.parse(`"${escaped}"`);
        return /\p{C}/u.test(decoded) ? escaped : JSON.stringify(decoded).slice(1, -1);
      });
      if (text && plain && plain !== text.nodeValue) text.nodeValue = plain;
    }
  }

  // The dashboard replaces its content with each page.
  function attach() {
    showNames();
    if (!link.isConnected) document.querySelector('#menu li:last-child')?.before(link);
    if (!banner.isConnected) document.querySelector('#content')?.before(banner);
    const content = document.querySelector('#content .app-content > .container-fluid');
    if (content && holder !== (above ? content.firstChild : content.lastChild)) content[above ? 'prepend' : 'append'](holder);
    // Orleans shows no page while its own grains do not answer.
    if (!content && above && !holder.isConnected) health.element.after(holder);
    const type = document.querySelector('#content select'), id = document.querySelector('#content input[type=text]');
    if (wanted && type && id && location.hash === '#/grainDetails') {
      enter(type, wanted[0], 'change');
      enter(id, wanted[1], 'input');
      wanted = null;
      /** @type {HTMLElement | null} */ (document.querySelector('#content input[type=button]'))?.click();
    }
  }

  function showPage() {
    const page = additions(currentRoute());
    above = page.above;
    holder.replaceChildren(...page.cards);
    showSilos();
    attach();
  }

  async function refreshUsage() {
    if (programs.isConnected || data.isConnected || health.report?.level !== 'healthy')
      health.affected = (await view.refresh())?.affected ?? [];
  }

  // Orleans shows a failed request itself, and then leaves its promise rejected.
  addEventListener('unhandledrejection', event => {
    if (String(event.reason).includes('Error connecting to Orleans Silo')) event.preventDefault();
  });
  addEventListener('hashchange', showPage);
  addEventListener('DOMContentLoaded', () => {
    // Under Grain Details the button is wider than its column, and the state touches its frame.
    document.head.append(make('style', '',
      '@media (min-width: 1200px) { #content .row:has(input[type=button]) > div { flex: 1 1 0; } }',
      // Without a row of its own, the banner takes the menu's column on a narrow screen. That leaves the content no
      // width, and Orleans' charts then measure themselves without end.
      '.app-wrapper { grid-template: "lte-app-sidebar lte-app-header" min-content "lte-app-sidebar rum-banner"',
      ' min-content "lte-app-sidebar lte-app-main" 1fr / auto minmax(0, 1fr) !important; }',
      '#rum-banner { grid-area: rum-banner; }',
      '#content .card-body:has(table.table) { overflow-x: auto; }',
      // A chart takes its height from a parent that takes it from the chart, and would grow with each update.
      '#content canvas { max-height: 320px; }',
      '#content h1, #content .card-title { overflow-wrap: anywhere; }',
      '#rum-health, #rum-health + div:has(> .card) { margin: 1rem 1.25rem 0; }',
      // Orleans' error rate says nothing about the memory.
      '.info-box:has(.fa-bug, .fa-bugs) .info-box-text::after { content: " of grain calls"; }',
      '#content .card pre { padding: 1rem; white-space: pre-wrap; overflow-wrap: anywhere; }'));
    new MutationObserver(attach).observe(document.body, { childList: true, characterData: true, subtree: true });
    showPage();
    repeat(() => health.refresh().then(showSilos));
    repeat(refreshUsage);
    repeat(() => holder.contains(siloCard) && refreshCounters());
    repeat(() => holder.contains(ringCard) && ring.refresh(), RING_PERIOD_MS);
  });
})();
