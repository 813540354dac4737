// The hash ring, from /rum/api/placement: outside the shards in the order of their hashes, inside each silo's share.
'use strict';
// eslint-disable-next-line no-unused-vars -- the scripts of both pages use it
const RumRing = (() => {
  const { Panel, make, svg, table, badge, count, plural, color } = RumParts;
  const SHARDS = 132, SHARES = 84, MARKS = 146, TICKS_MAX = 128, ROWS_MAX = 12, LABELED_SHARE_MIN = 0.06;

  /** @param {number} turn Clockwise from the top, 0 to 1. @param {number} radius */
  const point = (turn, radius) =>
    [Math.sin(2 * Math.PI * turn), -Math.cos(2 * Math.PI * turn)].map(it => Number((it * radius).toFixed(2)));

  // In two halves, because one arc cannot be a whole circle.
  const arc = (/** @type {number} */ from, /** @type {number} */ to, /** @type {number} */ radius) =>
    `M${point(from, radius)}`
      + [(from + to) / 2, to].map(it => `A${radius} ${radius} 0 0 1 ${point(it, radius)}`).join('');

  /** @typedef {(silo: number) => string} Paint */

  /**
   * A shard is thinner than a pixel, so a tick shows the first of its shards, or a lost one.
   * @param {number[]} primaries @param {Paint} paint
   */
  function shards(primaries, paint) {
    const all = primaries.length, step = Math.ceil(all / TICKS_MAX);
    return Array.from({ length: Math.ceil(all / step) }, (_, tick) => {
      const from = tick * step, silos = primaries.slice(from, from + step);
      const d = arc(from / all, (from + 0.85 * silos.length) / all, SHARDS);
      return svg('path', { class: 'ring-shards', d, stroke: paint(silos.includes(-1) ? -1 : silos[0]) });
    });
  }

  /** @param {RingPicture} ring @param {Paint} paint */
  function drawing(ring, paint) {
    const all = ring.primaries.length;
    let end = 0;
    const shares = ring.silos.filter(it => it.shards).flatMap(silo => {
      const share = silo.shards / all, from = (end += share) - share, [x, y] = point(from + share / 2, SHARES);
      const d = arc(from, end - Math.min(0.004, share / 4), SHARES);
      return [
        svg('path', { class: 'ring-share', d, stroke: paint(silo.id) }, svg('title', {}, silo.name)),
        share < LABELED_SHARE_MIN ? '' : svg('text', { class: 'ring-label', x, y }, `${Math.round(100 * share)}%`),
      ];
    });
    const marks = ring.marks.map(({ position, silos }) => {
      if (position === null) return '';
      const turn = (position + 0.5) / all;
      const names = silos.map(id => ring.silos.find(it => it.id === id)?.name ?? 'lost');
      return svg('g', { class: 'ring-mark' }, svg('title', {}, names.join(', ')),
        svg('path', { d: `M${point(turn, SHARDS - 12)}L${point(turn, MARKS)}` }),
        ...silos.map((silo, copy) => {
          const [cx, cy] = point(turn, MARKS + 4 + 9 * copy);
          return svg('circle', { cx, cy, r: 5, fill: paint(silo) });
        }));
    });
    const reach = MARKS + 2 + 9 * Math.max(2, ...ring.marks.map(it => it.silos.length));
    const viewBox = `${-reach} ${-reach} ${2 * reach} ${2 * reach}`;
    return svg('svg', { viewBox, role: 'img', 'aria-label': 'The hash ring; the table has its figures' },
      ...shards(ring.primaries, paint), ...shares, ...marks, svg('text', {}, plural(all, 'shard')));
  }

  /** @param {RingPicture} ring @param {string} title */
  function caption(ring, title) {
    if (!title) return ['Choose “locate” beside named data or a program to see where it lies.'];
    if (!ring.extents) return [make('strong', '', title), ' no longer exists.'];
    const dots = ring.marks.every(it => it.position === null) ? 'It is pinned to its silos, and not on the ring.'
      : `Each dot is a copy of one${ring.marks.length < ring.extents ? ` of the first ${ring.marks.length}` : ''}.`;
    return [make('strong', '', title), ` spans ${plural(ring.extents, 'extent')} of up to 64 MiB. ${dots} `,
      ring.lost_extents ? badge('lost', `${count(ring.lost_extents)} lost`) : ''];
  }

  return class {
    #panel = new Panel();
    element = this.#panel.element;
    /** @type {{ title: string, segments: () => string[] }} */
    #chosen = { title: '', segments: () => [] };
    #ask;
    #silos;

    /** @param {(query: URLSearchParams) => Promise<RingPicture>} ask @param {() => SiloHealth[]} silos */
    constructor(ask, silos) {
      this.#ask = ask;
      this.#silos = silos;
    }

    /** @param {string} title @param {() => string[]} segments */
    async choose(title, segments) {
      this.#chosen = { title, segments };
      await this.refresh();
      this.element.scrollIntoView({ block: 'nearest' });
    }

    async refresh() {
      const chosen = this.#chosen;
      try {
        const ring = await this.#ask(new URLSearchParams(chosen.segments().map(it => ['segment', it])));
        if (chosen === this.#chosen) this.#show(ring, chosen.title);
      } catch (error) {
        this.#panel.fail(/** @type {Error} */ (error).message);
      }
    }

    /** @param {RingPicture} ring @param {string} title */
    #show(ring, title) {
      const dead = new Set(this.#silos().filter(it => it.condition === 'dead').map(it => it.id));
      /** @type {Paint} */
      const paint = silo => silo < 0 || dead.has(silo) ? '#dc2626' : silo === 0 ? '#8884' : color(silo);
      const first = ring.silos.toSorted((a, b) => b.extents - a.extents || b.shards - a.shards).slice(0, ROWS_MAX);
      const rows = first.sort((a, b) => a.name.localeCompare(b.name)).map(it => [
        make('span', '',
          svg('svg', { width: 16, height: 10 }, svg('rect', { width: 10, height: 10, fill: paint(it.id) })),
          `${it.name} `, dead.has(it.id) ? badge('dead') : ''),
        `${(100 * it.shards / ring.primaries.length).toFixed(1)}%`, plural(it.shards, 'shard'), count(it.extents),
      ]);
      const rest = ring.silos.length - rows.length;
      this.#panel.show(make('div', 'ring', drawing(ring, paint), make('div', '',
        make('p', '', ...caption(ring, title)),
        table(['Silo', '>Share', '>Primary of', ...title ? ['>Extents'] : []], rows),
        make('small', '', rest ? `The ring also shows ${plural(rest, 'more silo')}. ` : '',
          'Outside: a sample of the shards by hash, colored by their primary. Inside: each silo’s share.'))));
    }
  };
})();
