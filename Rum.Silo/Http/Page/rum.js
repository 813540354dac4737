// The page /rum: asks this silo once a second while it is in view, and draws what it says. Texts go in as text, never as markup.
'use strict';

const RING_PERIOD_MS = 3000, HISTORY = 60, CARDS_MAX = 60;

/** @typedef {{ read: number, written: number }} Rates */
/** @type {Map<number, { at_ms: number, read: number, written: number, rates: Rates | null }>} A silo's counters when they were asked last, by its number. */
const before = new Map();
/** @type {Map<number, number[]>} Pages a second of a silo, the latest last. */
const past = new Map();
const { Freshness, svg, bar, bytes, time, plural, update, get, repeat, color: colour } = RumParts;
const ask = (/** @type {string} */ path) => get(`rum/api/${path}`);
const health = new RumHealth(() => ask('health'));
const ring = new RumRing(query => ask(`placement?${query}`), () => health.report?.silos ?? []);
const sections = ['.figures', '#silos', '#shards', '#times', '#events']
  .map(selector => new Freshness(/** @type {HTMLElement} */ (document.querySelector(selector))));
/** Null unless this viewer may see names. @type {UsageEvent[] | null} */
let namedEvents = null;
const view = new RumUsage.View(query => ask(`usage?${query}`));

const $ = (/** @type {string} */ id) => /** @type {HTMLElement} */ (document.getElementById(id));
const part = (/** @type {Element} */ of, /** @type {string} */ selector) => /** @type {HTMLElement} */ (of.querySelector(selector));
const count = (/** @type {number} */ n) =>
  n >= 1e6 ? (n / 1e6).toFixed(2) + 'M' : n >= 1e4 ? (n / 1e3).toFixed(0) + 'k' : n >= 1e3 ? (n / 1e3).toFixed(1) + 'k' : Math.round(n).toString();

/** @param {string} tag @param {string} [text] @param {string} [css] */
function make(tag, text, css) {
  const element = document.createElement(tag);
  if (text !== undefined) element.textContent = text;
  if (css) element.className = css;
  return element;
}

function put(/** @type {Element} */ element, /** @type {string} */ text) {
  if (element.textContent !== text) element.textContent = text;
}

// Rates since the last answer of that silo; a counter that fell belongs to a new incarnation.
function rates(/** @type {LiveReport} */ live) {
  const last = before.get(live.silo);
  if (live.missing) { before.delete(live.silo); return null; }
  if (last && live.at_ms === last.at_ms) return last.rates;
  const seconds = last ? (live.at_ms - last.at_ms) / 1000 : 0;
  /** @type {Rates | null} */
  let now = null;
  if (last && seconds > 0 && live.pages_read >= last.read && live.pages_written >= last.written) {
    now = { read: (live.pages_read - last.read) / seconds, written: (live.pages_written - last.written) / seconds };
    past.set(live.silo, [...(past.get(live.silo) ?? []), now.read + now.written].slice(-HISTORY));
  }
  before.set(live.silo, { at_ms: live.at_ms, read: live.pages_read, written: live.pages_written, rates: now });
  return now;
}

function showCluster(/** @type {OverviewReport} */ overview) {
  const cluster = overview.cluster;
  put($('cluster'), `cluster ${cluster.cluster_id.slice(0, 8)}, log index ${cluster.decree}, seen from silo ${overview.here}`);
  const used = cluster.silos.reduce((sum, silo) => sum + silo.sparse_bytes, cluster.charged_bytes);
  put($('used'), `${bytes(used)} of ${bytes(cluster.capacity_bytes)}`);
  put($('segment-count'), count(cluster.segments));
  put($('session-count'), count(cluster.sessions));
  put($('lost'), String(cluster.shards.lost));
  put($('survivable'), 'Survives: ' + cluster.survivable + '.');
  put($('snapshot-notes'), overview.snapshot_notes.join('\n'));
}

function siloCard(/** @type {SiloReport} */ silo) {
  const card = make('li');
  card.id = 'silo-' + silo.id;
  card.style.setProperty('--silo', colour(silo.id));
  const title = make('h3', silo.name);
  const condition = make('div', ' ', 'usage condition'), meter = make('div', ' ', 'usage meter');
  const figures = make('div', undefined, 'rates');
  for (const name of ['read', 'written']) {
    const cell = make('p', name + ' '), value = make('strong', '-');
    value.dataset.rate = name;
    cell.append(value, '/s');
    figures.append(cell);
  }
  const spark = svg('svg', { class: 'spark', viewBox: '0 0 60 10', preserveAspectRatio: 'none', 'aria-hidden': 'true' });
  spark.append(svg('path', { d: '' }));
  card.append(title, condition, make('p', '', 'quiet where'), meter, make('p', '', 'quiet room'), figures, spark, make('p', '', 'quiet missing'));
  return card;
}

/** @param {HTMLElement} card @param {SiloReport} silo @param {LiveReport} live @param {Rates | null} now @param {string} trouble */
function showSilo(card, silo, live, now, trouble) {
  const state = health.report?.silos.find(it => it.id === silo.id);
  card.dataset.dead = String(state?.condition === 'dead');
  if (state) update(part(card, '.condition').childNodes[0], health.condition(state));
  put(part(card, '.where'), [`silo ${silo.id}${silo.name === silo.endpoint ? '' : ' at ' + silo.endpoint}`, silo.council && 'council', silo.label, trouble && `doesn't vote: ${trouble}`].filter(Boolean).join(', '));
  update(part(card, '.meter').childNodes[0], bar(silo.offered_bytes, { other: silo.charged_bytes }));
  put(part(card, '.room'), `${bytes(silo.charged_bytes)} of ${bytes(silo.offered_bytes)} allocated` + (live.missing ? '' : `, ${count(live.pages)} pages stored`));
  put(part(card, '[data-rate=read]'), now ? count(now.read) : '-');
  put(part(card, '[data-rate=written]'), now ? count(now.written) : '-');
  put(part(card, '.missing'), live.missing && `No current figures: ${live.missing}.`);
  const line = live.missing ? [] : past.get(silo.id) ?? [], top = Math.max(1, ...line);
  part(card, '.spark path').setAttribute('d', line.map((value, i) => `${i ? 'L' : 'M'}${60 - line.length + i} ${(9.5 - 9 * value / top).toFixed(2)}`).join(''));
}

function showSilos(/** @type {OverviewReport} */ overview) {
  const total = { read: 0, written: 0, known: false };
  const order = new Map(health.report?.silos.map((silo, i) => [silo.id, i]));
  const there = overview.cluster.silos.toSorted((a, b) => (order.get(a.id) ?? 0) - (order.get(b.id) ?? 0));
  const cards = [];
  for (const silo of there) {
    const live = /** @type {LiveReport} */ (overview.live.find(one => one.silo === silo.id)), now = rates(live);
    if (now) { total.read += now.read; total.written += now.written; total.known = true; }
    if (cards.length === CARDS_MAX) continue;
    const card = $('silo-' + silo.id) ?? siloCard(silo);
    showSilo(card, silo, live, now, overview.cluster.council.find(seat => seat.silo === silo.id)?.trouble ?? '');
    cards.push(card);
  }
  const list = $('silo-list');
  if (cards.length !== list.children.length || cards.some((card, i) => card !== list.children[i])) list.replaceChildren(...cards);
  const more = there.length - cards.length;
  put($('silo-words'), more ? `${more} more; rum status --lines 0 lists all` : '');
  put($('reads'), total.known ? count(total.read) + '/s' : '-');
  put($('writes'), total.known ? count(total.written) + '/s' : '-');
  showShards(overview.cluster, there.filter(silo => silo.state !== 'left'));
}

// How evenly they are spread is what there is to see: a bar for each silo, the part of it in use in full colour.
function showShards(/** @type {ClusterReport} */ cluster, /** @type {SiloReport[]} */ silos) {
  const most = Math.max(1, ...silos.map(silo => silo.shards)), all = silos.reduce((sum, silo) => sum + silo.shards, 0);
  const key = silos.map(silo => `${silo.id} ${silo.shards} ${silo.shards_in_use}`).join();
  const list = $('shard-list');
  put($('shard-words'), `${plural(cluster.shards.ring, 'shard')}${all > cluster.shards.ring ? ' for each number of copies' : ''}, ${cluster.copies === 1 ? 'one copy' : cluster.copies + ' copies'} by default. Shards in use are in full color.`);
  if (list.dataset.key === key) return;
  list.dataset.key = key;
  list.replaceChildren(...[...silos].sort((a, b) => a.id - b.id).map(silo => {
    const row = make('li'), bar = svg('svg', { class: 'bar', viewBox: '0 0 100 10', preserveAspectRatio: 'none', 'aria-hidden': 'true' });
    bar.append(
      svg('rect', { width: 100 * silo.shards / most, height: 10, fill: colour(silo.id), opacity: 0.35 }),
      svg('rect', { width: 100 * silo.shards_in_use / most, height: 10, fill: colour(silo.id) }));
    row.append(make('span', silo.name, 'name'), bar, make('span', `${silo.shards} (${(100 * silo.shards / Math.max(1, all)).toFixed(1)}%), ${silo.shards_in_use} in use`, 'quiet'));
    return row;
  }));
}

function showTimes(/** @type {LiveReport[]} */ live) {
  /** @type {Map<number, number>} */
  const sums = new Map();
  let total = 0;
  for (const { from_ns, count } of live.flatMap(silo => silo.service)) {
    // Six bars a decade are enough to look at.
    const bar = Math.floor(6 * Math.log10(Math.max(1, from_ns)));
    sums.set(bar, (sums.get(bar) ?? 0) + count);
    total += count;
  }
  const chart = $('times-chart');
  if (total === 0) { chart.replaceChildren(); put($('times-words'), 'No page has been requested yet.'); return; }
  // As wide as it is shown, so that its texts stay as large as others.
  const wide = Math.max(260, Math.round(chart.getBoundingClientRect().width)), left = 40, right = 8, top = 8, bottom = 24, width = wide - left - right, height = 220 - top - bottom;
  chart.setAttribute('viewBox', `0 0 ${wide} 220`);
  const first = 6 * Math.floor(Math.min(...sums.keys()) / 6), last = 6 * Math.ceil((Math.max(...sums.keys()) + 1) / 6);
  const highest = Math.max(...sums.values()), at = (/** @type {number} */ bar) => left + width * (bar - first) / (last - first);
  const drawn = [];
  for (let bar = first; bar <= last; bar += 6) {
    drawn.push(svg('line', { class: 'axis', x1: at(bar), x2: at(bar), y1: top, y2: top + height }));
    drawn.push(svg('text', { x: at(bar), y: 214, 'text-anchor': bar === last ? 'end' : 'middle' }, time(10 ** (bar / 6)).replace('.0', '')));
  }
  for (const share of [0, 0.5, 1]) {
    const y = top + height * (1 - share);
    drawn.push(svg('line', { class: 'axis', x1: left, x2: left + width, y1: y, y2: y }));
    drawn.push(svg('text', { x: left - 5, y: y + 4, 'text-anchor': 'end' }, (100 * share * highest / total).toFixed(0) + '%'));
  }
  for (const [bar, n] of sums) {
    const tall = height * n / highest;
    drawn.push(svg('rect', { x: at(bar) + 1, y: top + height - tall, width: width / (last - first) - 2, height: tall }));
  }
  chart.replaceChildren(...drawn);
  put($('times-words'), `p50 ${time(quantile(live, total, 0.5))}, p99 ${time(quantile(live, total, 0.99))}, ${count(total)} bursts`);
}

/** @param {LiveReport[]} live @param {number} total @param {number} share */
function quantile(live, total, share) {
  let seen = 0;
  for (const bucket of live.flatMap(silo => silo.service).sort((a, b) => a.from_ns - b.from_ns)) {
    seen += bucket.count;
    if (seen >= share * total) return bucket.to_ns;
  }
  return 0;
}

function showEvents(/** @type {UsageEvent[]} */ events, /** @type {string} */ missing) {
  put($('event-words'), missing ? `Events are unavailable: ${missing}.` : 'Council events since the current leader started.');
  const list = $('event-list'), key = `${events.at(-1)?.number}/${events.at(-1)?.text}`;
  if (list.dataset.key === key) return;
  list.dataset.key = key;
  list.replaceChildren(...events.toReversed().map(event => {
    const item = make('li'), at = /** @type {HTMLTimeElement} */ (make('time', new Date(event.at_ms).toLocaleTimeString([], { hour12: false })));
    item.dataset.kind = event.kind;
    at.dateTime = new Date(event.at_ms).toISOString();
    item.append(at, make('span', event.kind, 'kind'), make('span', event.text, 'text'));
    return item;
  }));
}

async function refreshCluster() {
  try {
    await health.refresh();
    if (health.failure) throw new Error(health.failure);
    /** @type {OverviewReport} */
    const overview = await ask('overview?names=true');
    showCluster(overview);
    showSilos(overview);
    showTimes(overview.live);
    showEvents(namedEvents ?? overview.events, namedEvents ? '' : overview.events_missing);
    view.dashboard = await ask('dashboard') ? 'dashboard/' : null;
    $('dashboard').hidden = view.dashboard === null;
    for (const section of sections) section.renew();
    $('link').dataset.state = 'live';
    put($('link'), 'live');
  } catch (error) {
    for (const section of sections) section.fail(/** @type {Error} */ (error).message);
    $('link').dataset.state = 'lost';
    put($('link'), 'no answer');
  }
}

async function refreshUsage() {
  const usage = await view.refresh();
  health.affected = usage?.affected ?? [];
  namedEvents = usage?.names ? usage.events : null;
}

view.locate = (title, segments) => ring.choose(title, segments);
$('problems').append(health.element);
$('memory').append(view.memory);
$('sessions').append(view.programs);
$('segments').append(view.data);
$('ring').append(ring.element);
repeat(refreshCluster);
repeat(refreshUsage);
repeat(() => ring.refresh(), RING_PERIOD_MS);
