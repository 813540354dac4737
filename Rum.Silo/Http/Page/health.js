// The first line of both dashboards, and the silos' conditions, from /rum/api/health.
'use strict';
// eslint-disable-next-line no-unused-vars -- the scripts of both pages use it
const RumHealth = (() => {
  const { make, update, bar, badge, button, clock } = RumParts;
  const ACKNOWLEDGED = 'rum-acknowledged-return';
  const capital = (/** @type {string} */ text) => text.replace(/^./, first => first.toUpperCase());
  const COMMAND = new RegExp(
    String.raw`\b(rum (?:status|cluster security require|silo [a-z]+ [\w.:-]*\w(?: max)?|`
    + String.raw`(?:segment|session|snapshot) [a-z]+)(?: FILE| \d+| --[a-z-]+)*)`);
  const withCommands = (/** @type {string} */ text) =>
    text.split(COMMAND).map((part, i) => i % 2 ? make('code', '', part) : part);

  return class {
    element = Object.assign(make('div', 'usage', make('div', 'health', 'Asking the council…')), { id: 'rum-health' });
    /** The last answer. @type {ClusterHealth | null} */
    report = null;
    /** Why that is old; empty if it is not. */
    failure = '';
    #title = document.title;
    #atMs = 0;
    /** The most shards that each silo had left in its present condition. @type {Map<string, number>} */
    #peaks = new Map();
    /** @type {Impact[]} */
    #affected = [];
    #ask;

    /** @param {() => Promise<ClusterHealth>} ask */
    constructor(ask) {
      this.#ask = ask;
      this.element.addEventListener('click', ({ target }) => {
        if (!(target instanceof HTMLButtonElement)) return;
        localStorage.setItem(ACKNOWLEDGED, target.value);
        this.#show();
      });
    }

    /** @param {Impact[]} affected */
    set affected(affected) {
      this.#affected = affected;
      this.#show();
    }

    async refresh() {
      try {
        this.report = await this.#ask();
        [this.failure, this.#atMs] = ['', Date.now()];
        this.#peaks = new Map(this.report.silos.map(it =>
          [it.id + it.condition, Math.max(it.shards_left, this.#peaks.get(it.id + it.condition) ?? 0)]));
      } catch (error) {
        this.failure = /** @type {Error} */ (error).message;
      }
      this.#show();
    }

    /** A silo's condition, with its progress since this page first saw it. @param {SiloHealth} silo */
    condition(silo) {
      const peak = this.#peaks.get(silo.id + silo.condition) ?? 0;
      return make('span', 'health-condition', badge(silo.condition),
        silo.detail && make('small', '', silo.detail), peak ? bar(peak, { programs: peak - silo.shards_left }) : '');
    }

    #show() {
      const it = this.report;
      if (this.failure) {
        this.#draw('unknown', this.failure, [
          make('li', '', 'Run rum status, or open this page on another silo. The council answers only while a majority '
            + 'of its members run.'),
          it ? make('li', '', `At ${clock(this.#atMs)} the cluster was ${it.level}. What follows is old.`) : '',
        ]);
      } else if (it) {
        const affected = it.level === 'healthy' ? [] : this.#affected;
        const returns = it.returned_time_ms > Number(localStorage.getItem(ACKNOWLEDGED)) ? it.returns : [];
        const level = returns.length && it.level === 'healthy' ? 'warning' : it.level;
        this.#draw(level, it.summary + (returns.length ? '; data went back to a snapshot' : ''), [
          ...returns.map(text => make('li', 'health-impact', `${capital(text)}. Later changes are lost. `,
            button('acknowledge', `${it.returned_time_ms}`, 'Acknowledge'))),
          ...affected.map(impact => make('li', 'health-impact', impact.text)),
          ...[...it.problems, ...it.failures].map(text => make('li', '', ...withCommands(capital(text)))),
          ...it.warnings.map(text => make('li', 'health-note', capital(text))),
        ]);
      }
    }

    /** @param {string} level @param {string} summary @param {(Node | string)[]} items */
    #draw(level, summary, items) {
      // Only the headline is read aloud: the seconds in the details change all the time.
      const headline = make('p', '', make('strong', '', `${capital(level)}: `), summary);
      headline.role = 'alert';
      document.title = level === 'healthy' ? this.#title : `${capital(level)}: ${this.#title}`;
      const box = make('div', 'health', headline, make('ul', '', ...items));
      box.dataset.health = level;
      update(this.element.childNodes[0], box);
    }
  };
})();
