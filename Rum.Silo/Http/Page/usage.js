// Who holds the memory, and why a program is slow: shown by /rum and by Orleans' dashboard, from /rum/api/usage.
// Names are users' text, and are inserted only as text.
'use strict';
// eslint-disable-next-line no-unused-vars -- the scripts of both pages use it
const RumUsage = (() => {
  const ROWS = 8, ROWS_ALL = 200, CHART_SECONDS = 300;
  const { Panel, make, svg, bytes, time, count, badge, button, bar, table } = RumParts;

  /** @typedef {Node | string} Content */

  function age(/** @type {number} */ timeMs) {
    const minutes = Math.max(0, Date.now() - timeMs) / 60_000;
    if (minutes >= 2880) return `${Math.floor(minutes / 1440)} days ago`;
    if (minutes >= 120) return `${Math.floor(minutes / 60)} hours ago`;
    return minutes >= 1 ? `${Math.floor(minutes)} min ago` : 'just now';
  }

  const alert = (/** @type {string} */ text) => make('strong', 'usage-alert', text);
  const noted = (/** @type {Content} */ main, /** @type {string} */ note) =>
    make('span', '', main, make('small', '', note));
  const programName = (/** @type {ProgramUsage} */ it) =>
    (it.name || `session ${it.session}`) + (it.label && ` (${it.label})`);
  const dataName = (/** @type {DataUsage} */ it) => it.name || `key ${it.key}`;

  /** @param {string} title @param {PagingPoint[]} points @param {'faults_per_second' | 'wait_percent'} field */
  function chart(title, points, field) {
    const highest = Math.max(10, ...points.map(it => it[field])), step = 10 ** Math.floor(Math.log10(highest));
    const [top, unit] = field === 'wait_percent' ? [100, '%'] : [Math.ceil(highest / step) * step, ''];
    const last = points[points.length - 1].second;
    const span = Math.min(CHART_SECONDS, 60 * Math.ceil((last - points[0].second + 1) / 60));
    const [left, right, upper, lower] = [62, 446, 8, 78];
    const x = (/** @type {PagingPoint} */ it) => right - (right - left) * (last - it.second) / span;
    const line = points.map(it => `${x(it)},${lower - (lower - upper) * it[field] / top}`).join(' ');
    return make('figure', '', make('figcaption', '', title),
      svg('svg', { viewBox: '0 0 450 96', role: 'img', 'aria-label': title },
        svg('path', { d: `M${left} ${upper}H${right}M${left} ${lower}H${right}` }),
        svg('polygon', { points: `${x(points[0])},${lower} ${line} ${right},${lower}` }),
        svg('polyline', { points: line }),
        svg('text', { x: left - 6, y: upper + 4, 'text-anchor': 'end' }, count(top) + unit),
        svg('text', { x: left - 6, y: lower + 4, 'text-anchor': 'end' }, '0'),
        svg('text', { x: left, y: 93 }, `${span / 60} min before`),
        svg('text', { x: right, y: 93, 'text-anchor': 'end' }, 'last heartbeat')));
  }

  function tenantRow(/** @type {TenantUsage} */ it) {
    const used = it.quota_used_bytes ?? 0;
    const quota = it.quota_bytes === null ? ['none'] : [
      noted(`${bytes(used)} of ${bytes(it.quota_bytes)}`, used > it.quota_bytes ? 'above its quota' : ''),
      bar(it.quota_bytes, used > it.quota_bytes ? { over: used } : { other: used }),
    ];
    return [it.name || 'no tenant', bytes(it.bytes), bytes(it.program_bytes), bytes(it.data_bytes), ...quota];
  }

  function pagingCells(/** @type {PagingUsage} */ it) {
    const faults = it.faults_per_second;
    return [
      noted(bytes(it.local_bytes), `of ${bytes(it.local_limit_bytes)}`),
      it.needs_memory ? alert(`${it.wait_percent}%`) : `${it.wait_percent}%`,
      noted(count(faults), faults ? `${count(it.faults_with_twice)} at 2× local` : ''),
      faults ? noted(time(it.fault_p50_ns), `p99 ${time(it.fault_p99_ns)}`) : '',
      noted(`${bytes(it.read_bytes_per_second + it.written_bytes_per_second)}/s`, it.transport),
    ];
  }

  const HEALTH = new Map([['lost', 'pages lost'], ['unreachable', 'unreachable'], ['degraded', 'copy missing']]);
  const flagged = (/** @type {Content} */ name, /** @type {string} */ health) =>
    health ? make('span', '', name, ' ', badge(health, HEALTH.get(health))) : name;
  const duration = (/** @type {number} */ seconds) => seconds < 120 ? `${seconds} s`
    : seconds < 7200 ? `${Math.ceil(seconds / 60)} min` : `${Math.ceil(seconds / 3600)} h`;
  // Named data gets other segments when it is restored or published.
  const identity = (/** @type {DataUsage} */ it) => [it.tenant, it.kind, dataName(it)].join('/');

  function locate(/** @type {string} */ title, /** @type {string[]} */ segments, data = '') {
    const element = Object.assign(button('locate', segments.join(), 'locate'), { title });
    element.dataset.data = data;
    return element;
  }

  function lifecycle(/** @type {ProgramUsage} */ it) {
    if (it.state !== 'unresponsive') return noted('active', 'freed at its exit');
    const freed = typeof it.freed_in_seconds === 'number' ? `; freed within ${duration(it.freed_in_seconds)}` : '';
    return noted(badge('unresponsive'), `for ${duration(it.silent_seconds)}${freed}`);
  }

  function mapFacts(/** @type {DataUsage} */ { kind, map }) {
    if (!map) return kind === 'map' ? 'entries are counted when it is next used' : '';
    const gets = map.hits + map.misses;
    return `${map.complete ? '' : 'at least '}${count(map.entries)} ${map.entries === 1 ? 'entry' : 'entries'}, `
      + (gets ? `hit rate ${Number((100 * map.hits / gets).toFixed(1))}%` : 'no gets since it was opened');
  }

  /** Three panels that a page puts into its own frames, with the search and the choice of a program. */
  class View {
    /** The address of Orleans' dashboard; null if there is none. @type {string | null} */
    dashboard = null;
    #search = Object.assign(document.createElement('input'), {
      id: 'usage-search', type: 'search', maxLength: 255, ariaLabel: 'Search programs and named data',
      placeholder: 'Search by name, tenant, host, user or label',
    });
    /** Shows segments on the ring. @type {(title: string, segments: () => string[]) => void} */
    locate = () => {};
    #located = { data: '', segments: [''] };
    #panels = [new Panel(this.#search), new Panel(), new Panel()];
    memory = this.#panels[0].element;
    programs = this.#panels[1].element;
    data = this.#panels[2].element;
    #chosen = new URLSearchParams(location.search).get('session')?.match(/^\d+$/)?.[0] ?? '0';
    #rows = ROWS;
    #turn = 0;
    #ask;

    /** @param {(query: URLSearchParams) => Promise<UsageReport>} ask */
    constructor(ask) {
      this.#ask = ask;
      this.#search.addEventListener('input', () => this.refresh());
      for (const panel of [this.memory, this.programs, this.data])
        panel.addEventListener('click', ({ target }) => target instanceof HTMLButtonElement && this.#press(target));
    }

    /** Shows the latest report and returns it, or marks the last one as old. */
    async refresh() {
      const turn = ++this.#turn;
      const query = new URLSearchParams({ search: this.#search.value, rows: `${this.#rows}`, program: this.#chosen });
      const usage = await this.#ask(query).catch((/** @type {Error} */ error) => error.message);
      const contents = [this.#memory, this.#programs, this.#data];
      for (const [i, panel] of turn === this.#turn ? this.#panels.entries() : []) {
        if (typeof usage === 'string') panel.fail(usage);
        else panel.show(...contents[i].call(this, usage));
      }
      if (typeof usage === 'string') return null;
      const located = usage.data.find(it => identity(it) === this.#located.data);
      if (located) this.#located.segments = located.segments;
      return usage;
    }

    async #press(/** @type {HTMLButtonElement} */ pressed) {
      if (pressed.name === 'locate') {
        this.#located = { data: pressed.dataset.data ?? '', segments: pressed.value.split(',') };
        return this.locate(pressed.title, () => this.#located.segments);
      }
      if (pressed.name === 'program') this.#chosen = pressed.value;
      else if (this.#rows < ROWS_ALL) this.#rows = ROWS_ALL;
      else this.#search.focus();
      await this.refresh();
      if (pressed.name === 'program')
        this.programs.querySelector('.usage-detail')?.scrollIntoView({ block: 'nearest' });
    }

    /** @param {'segment' | 'session'} kind @param {string} id @param {string} text */
    #grain(kind, id, text) {
      const href = `${this.dashboard}?${kind}=${id}#/grainDetails`;
      return this.dashboard === null ? text : Object.assign(make('a', '', text), { href, title: 'Show its grain' });
    }

    #memory(/** @type {UsageReport} */ usage) {
      const { program_bytes: programs, data_bytes: data, other_bytes: other, ...all } = usage.memory;
      const part = (/** @type {string} */ css, /** @type {string} */ text) =>
        make('span', '', make('span', `usage-${css}`, '■ '), text);
      const hasTenants = usage.tenants.some(it => it.name);
      const heads = ['Tenant', '>Memory', '>Programs', '>Named data', '>Quota', ''];
      return [
        make('p', 'usage-sum',
          make('strong', '', `${bytes(programs + data + other)} of ${bytes(all.capacity_bytes)}`),
          part('programs', `programs ${bytes(programs)}`),
          part('data', `named data ${bytes(data)}`),
          other ? part('other', `being freed, offline or not attributed ${bytes(other)}`) : '',
          make('small', '', 'Every copy counts.')),
        bar(all.capacity_bytes, { programs, data, other }),
        make('div', 'usage-findings', ...this.#findings(usage)),
        hasTenants ? table(heads, usage.tenants.map(tenantRow), usage.other_tenants) : '',
      ];
    }

    * #findings(/** @type {UsageReport} */ usage) {
      if (!usage.names)
        yield make('p', '', Object.assign(make('a', '', 'Log in'), { href: 'rum/login' }), ' to see names and hosts.');
      const unused = usage.largest_unused;
      if (unused)
        yield make('p', '', alert('Largest data that no program has open: '),
          this.#grain('segment', unused.segment, dataName(unused)), `, ${bytes(unused.bytes)}`);
      const wait = (/** @type {ProgramUsage} */ it) => it.paging?.wait_percent ?? 0;
      const slow = usage.programs.filter(it => it.paging?.needs_memory).sort((a, b) => wait(b) - wait(a))[0];
      if (slow)
        yield make('p', '', alert('Needs more local memory: '), button('program', slow.session, programName(slow)),
          `, which waits ${wait(slow)}% of its time`);
    }

    #programs(/** @type {UsageReport} */ usage) {
      if (!usage.programs.length) return [this.#search.value ? 'No match.' : 'No program is connected.'];
      const rows = usage.programs.map(it => {
        const facts = [
          it.host && `${it.user}@${it.host}`,
          it.tenant && `tenant ${it.tenant}`,
          !it.silent_seconds && !it.paging && 'no statistics',
        ];
        return [
          noted(flagged(this.#grain('session', it.session, programName(it)), it.health),
            facts.filter(Boolean).join(', ')),
          noted(bytes(it.bytes), it.open_bytes ? `+ ${bytes(it.open_bytes)} named` : ''),
          lifecycle(it),
          ...it.paging ? pagingCells(it.paging) : Array(5).fill(''),
          button('program', it.session, 'details'),
        ];
      });
      const heads = ['Program', '>Remote', 'State', '>Local', '>Waits', '>Faults/s', '>Latency', '>Traffic', '>'];
      return [table(heads, rows, usage.other_programs), usage.detail ? this.#detail(usage.detail) : ''];
    }

    #detail(/** @type {ProgramDetail} */ { program, history, segments }) {
      const links = segments.flatMap((it, i) =>
        [i ? ', ' : 'Its largest anonymous segments: ', this.#grain('segment', it.segment, bytes(it.size_bytes))]);
      const charts = history.length < 2 ? [] : [
        chart('Share of time that it waits for pages', history, 'wait_percent'),
        chart('Page faults a second', history, 'faults_per_second'),
      ];
      return make('div', 'usage-detail',
        make('p', '', make('strong', '', `${programName(program)}. `),
          program.paging?.advice ?? (program.state === 'unresponsive'
            ? 'It is unresponsive, so it sends no statistics.' : 'It has sent no statistics lately.')),
        make('div', 'usage-charts', ...charts),
        make('small', '', ...links, ...segments.length
          ? [' (', locate(programName(program), segments.map(it => it.segment)), ')'] : []));
    }

    #data(/** @type {UsageReport} */ usage) {
      if (!usage.data.length) return [this.#search.value ? 'No match.' : 'There is no named data.'];
      const users = (/** @type {DataUsage} */ it) => it.sessions === 0 ? alert('no program')
        : it.kind === 'map' ? 'the silos' : it.open_in + (it.sessions > 1 ? ` and ${it.sessions - 1} more` : '');
      const facts = (/** @type {DataUsage} */ it) => !it.versions ? mapFacts(it)
        : `${it.versions} ${it.versions === 1 ? 'version' : 'versions'}`
          + (it.superseded_bytes ? `, ${bytes(it.superseded_bytes)} superseded` : '');
      const rows = usage.data.map(it => [
        make('span', '', flagged(this.#grain('segment', it.segment, dataName(it)), it.health),
          facts(it) && make('small', '', facts(it))),
        bytes(it.bytes), it.kind, it.tenant, users(it),
        bytes(it.size_bytes), `${it.copies}`, it.created_time_ms ? age(it.created_time_ms) : 'unknown',
        locate(dataName(it), it.segments, identity(it)),
      ]);
      const heads = ['Name', '>Memory', 'Kind', 'Tenant', 'Open in', '>Size', '>Copies', '>Created', '>'];
      return [table(heads, rows, usage.other_data)];
    }
  }

  return { View };
})();
