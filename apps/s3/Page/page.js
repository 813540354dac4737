// The page /_/: buckets and objects by the same S3 requests that every client makes, signed here. Texts go in as text, never as markup.
'use strict';

const LINK_SECONDS = 86400;

/** @type {{ key: string, secret: string } | null} Only here: gone with the window. */
let who = null;
let bucket = '', prefix = '', token = '';

const $ = (/** @type {string} */ id) => /** @type {HTMLElement} */ (document.getElementById(id));
const input = (/** @type {string} */ id) => /** @type {HTMLInputElement} */ ($(id));
const part = (/** @type {Element} */ of, /** @type {string} */ selector) => /** @type {HTMLElement} */ (of.querySelector(selector));
const texts = (/** @type {Element | Document} */ of, /** @type {string} */ name) => Array.from(of.getElementsByTagName(name), one => one.textContent ?? '');

function bytes(/** @type {number} */ n) {
  const units = ['B', 'KiB', 'MiB', 'GiB', 'TiB'];
  let unit = 0;
  while (n >= 1024 && unit < units.length - 1) { n /= 1024; unit++; }
  return (n >= 100 ? n.toFixed(0) : n.toFixed(1).replace('.0', '')) + ' ' + units[unit];
}

function complain(/** @type {string} */ text) {
  $('trouble').textContent = text;
  $('trouble').hidden = text === '';
}

const xml = (/** @type {string} */ text) => new DOMParser().parseFromString(text, 'application/xml');

/** Asks the server; what it answers, or its own words as an error. */
async function ask(/** @type {string} */ method, /** @type {string} */ path, /** @type {Record<string, string>} */ query = {}) {
  if (!who) throw new Error('Log in first.');
  const answer = await fetch(signed(who, method, path, query), { method });
  const text = await answer.text();
  if (!answer.ok) throw new Error(texts(xml(text), 'Message')[0] || `The server answered ${answer.status}.`);
  return xml(text);
}

/** Does something and shows what goes wrong. */
async function attempt(/** @type {() => Promise<unknown>} */ action) {
  complain('');
  try {
    await action();
  } catch (error) {
    complain(error instanceof Error ? error.message : String(error));
  }
}

function button(/** @type {string} */ text, /** @type {string} */ about, /** @type {() => Promise<unknown>} */ action) {
  const made = document.createElement('button');
  made.type = 'button';
  made.textContent = text;
  made.setAttribute('aria-label', `${text} ${about}`);
  made.addEventListener('click', () => attempt(action));
  return made;
}

function add(/** @type {string} */ name, /** @type {string} */ details, /** @type {string | (() => Promise<unknown>)} */ open, /** @type {HTMLElement[]} */ ...actions) {
  const row = /** @type {DocumentFragment} */ (/** @type {HTMLTemplateElement} */ ($('row')).content.cloneNode(true)).firstElementChild;
  if (!row) return;
  const link = /** @type {HTMLAnchorElement} */ (part(row, '.name'));
  link.textContent = name;
  if (typeof open === 'string') link.href = open;
  else link.addEventListener('click', event => { event.preventDefault(); attempt(open); });
  part(row, '.details').textContent = details;
  part(row, '.actions').append(...actions);
  $('list').append(row);
}

function go(/** @type {string} */ toBucket, /** @type {string} */ toPrefix = '') {
  [bucket, prefix, token] = [toBucket, toPrefix, ''];
  return show();
}

async function show() {
  if (token === '') $('list').replaceChildren();
  $('create').hidden = bucket !== '';
  $('upload').hidden = bucket === '';
  $('place').textContent = bucket === '' ? 'All buckets' : prefix === '' ? bucket : prefix;
  const places = bucket === '' ? [] : [['All buckets', '', ''], ...[bucket, ...prefix.split('/').slice(0, -1)].slice(0, prefix === '' ? 0 : -1).map((name, i) => [name, bucket, prefix.split('/').slice(0, i).map(one => one + '/').join('')])];
  $('path').replaceChildren(...places.map(([name, toBucket, toPrefix]) => button(name, '', () => go(toBucket, toPrefix))));
  if (bucket === '') await showBuckets();
  else await showObjects();
  $('nothing').hidden = $('list').childElementCount > 0;
}

async function showBuckets() {
  const answer = await ask('GET', '');
  for (const one of answer.getElementsByTagName('Bucket')) {
    const name = texts(one, 'Name')[0];
    add(name, new Date(texts(one, 'CreationDate')[0]).toLocaleDateString(), () => go(name), button('Delete', name, async () => {
      if (!confirm(`Delete the bucket ${name}? It must be empty.`)) return;
      await ask('DELETE', name);
      await show();
    }));
  }
  $('more').hidden = true;
}

async function showObjects() {
  /** @type {Record<string, string>} */ const query = { 'list-type': '2', 'encoding-type': 'url', delimiter: '/', prefix, 'max-keys': '200' };
  if (token !== '') query['continuation-token'] = token;
  const answer = await ask('GET', bucket, query), plain = (/** @type {string} */ text) => decodeURIComponent(text);
  for (const one of answer.getElementsByTagName('CommonPrefixes')) {
    const name = plain(texts(one, 'Prefix')[0]);
    add(name.slice(prefix.length), 'folder', () => go(bucket, name));
  }
  for (const one of answer.getElementsByTagName('Contents')) {
    const name = plain(texts(one, 'Key')[0]), short = name.slice(prefix.length) || name, path = `${bucket}/${name}`;
    if (!who) return;
    const saved = encodeURIComponent(short.split('/').pop() || 'file').replace(/'/g, '%27');
    const details = `${bytes(Number(texts(one, 'Size')[0]))}, ${new Date(texts(one, 'LastModified')[0]).toLocaleString()}`;
    add(short, details, signed(who, 'GET', path, { 'response-content-disposition': `attachment; filename*=UTF-8''${saved}` }, LINK_SECONDS),
      button('Share', short, async () => {
        if (who) prompt('Anyone with this link can download the object for one day:', signed(who, 'GET', path, {}, LINK_SECONDS));
      }),
      button('Delete', short, async () => {
        if (!confirm(`Delete ${short}?`)) return;
        await ask('DELETE', path);
        token = '';
        await show();
      }));
  }
  token = texts(answer, 'NextContinuationToken')[0] ?? '';
  $('more').hidden = token === '';
}

function upload(/** @type {File} */ file) {
  const row = /** @type {DocumentFragment} */ (/** @type {HTMLTemplateElement} */ ($('transfer')).content.cloneNode(true)).firstElementChild;
  if (!row || !who) return Promise.resolve();
  const link = signed(who, 'PUT', `${bucket}/${prefix}${file.name}`, {}, LINK_SECONDS), progress = /** @type {HTMLProgressElement} */ (part(row, 'progress')), state = part(row, '.state');
  part(row, '.name').textContent = file.name;
  $('transfers').append(row);
  return new Promise(done => {
    const request = new XMLHttpRequest();
    request.upload.addEventListener('progress', event => {
      progress.value = event.total > 0 ? event.loaded / event.total : 1;
      state.textContent = `${bytes(event.loaded)} of ${bytes(file.size)}`;
    });
    request.addEventListener('loadend', () => {
      if (request.status === 200) row.remove();
      else state.textContent = request.status === 0 ? 'The connection was lost. Try again.' : texts(xml(request.responseText), 'Message')[0] ?? `The server answered ${request.status}.`;
      done(undefined);
    });
    request.open('PUT', link);
    request.setRequestHeader('Content-Type', file.type || 'application/octet-stream');
    request.send(file);
  });
}

// One after the other: they share the way anyway.
async function uploadAll(/** @type {Iterable<File>} */ files) {
  for (const file of [...files]) await upload(file);
  token = '';
  await show();
}

$('enter').addEventListener('submit', event => {
  event.preventDefault();
  attempt(async () => {
    who = { key: input('key').value.trim(), secret: input('secret').value.trim() };
    await go('');
    input('secret').value = '';
    [$('enter').hidden, $('browser').hidden, $('leave').hidden] = [true, false, false];
  });
});
$('leave').addEventListener('click', () => location.reload());
$('create').addEventListener('submit', event => {
  event.preventDefault();
  attempt(async () => {
    await ask('PUT', input('bucket').value.trim());
    input('bucket').value = '';
    await show();
  });
});
$('more').addEventListener('click', () => attempt(show));
input('files').addEventListener('change', () => attempt(async () => {
  await uploadAll(input('files').files ?? []);
  input('files').value = '';
}));
for (const name of ['dragover', 'dragleave', 'drop']) {
  $('upload').addEventListener(name, event => {
    event.preventDefault();
    $('upload').classList.toggle('over', name === 'dragover');
    const dropped = /** @type {DragEvent} */ (event).dataTransfer?.files;
    if (name === 'drop' && dropped) attempt(() => uploadAll(dropped));
  });
}
