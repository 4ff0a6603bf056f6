// Lets the page open without a network (docs/HOSTING.md). This file keeps its name and serves every release.
//
// index.html names its release: a JSON file that lists the files with a hash in their names and holds the lessons (xtask/src/page/publish.mjs).
// Each release has a cache of its own. It becomes the current one only after all its files have arrived and match their hashes.
//
// | request | answer |
// | the page | the server's, if that release is kept or can be kept now; otherwise the current release |
// | a file with a hash in its name | the copy; otherwise the server's |
// | the frame for code | its text in the release; otherwise as above |
// | a lesson, a run or a picture | the server's; otherwise the copy |
// | a page of the static site, its style or its script | the server's; otherwise its text in the current release |

/** @typedef {{ files: string[], code: string[], texts: Record<string, string>, frames?: Record<string, string>, site?: string }} Contents The files of a release. `code` and `frames` are for the Code panel. `site` is the file with the texts of the static site. */
/** @typedef {{ current?: string, tabs: Record<string, string>, usesCode?: boolean }} State The release that opens offline, the release of each open tab, and whether the Code panel is kept. */
/** @typedef {{ response: Response, body: Blob }} Download A response that is still unread, and its whole body. */

const SCOPE = registration.scope;
/** Other copies of the page may share this origin, and so its caches. */
const PREFIX = `vitrine ${SCOPE} `;
/** The cache for the state, and the one for files that people have put beside the page. */
const [STATE, ADDED] = ["state", "added"];
/** On this machine the network is never slow, and other programs use the same port later. */
const IS_LOCAL = ["localhost", "127.0.0.1", "[::1]"].includes(location.hostname);
/** How long a download may be silent, in milliseconds. */
const SILENCE_MS_MAX = 30_000;
/** How long a visitor waits for an answer or an update while there is a copy, in milliseconds. */
const WAIT_MS_MAX = IS_LOCAL ? SILENCE_MS_MAX : 4000;
const ADDED_FILES_MAX = 100;
const ADDED_FILE_BYTES_MAX = 5e6;
const SITE_TYPES = { html: "text/html", css: "text/css", js: "text/javascript", md: "text/markdown" };

const address = (name) => new URL(name, SCOPE).href;
const withoutQuery = (url) => url.split(/[?#]/)[0];
const isPage = (url) => [SCOPE, address("index.html")].includes(withoutQuery(url));
const isInSite = (url) => ["learn/", "manual/"].some((folder) => url.startsWith(address(folder)));
/** The hash in the name of a file beside the page. */
const hashOf = (url) => url.startsWith(SCOPE) && /^[\w-]+-([0-9a-f]{16})\.\w+$/.exec(withoutQuery(url).slice(SCOPE.length))?.[1];
const open = (cache) => caches.open(PREFIX + cache);
const copyIn = async (cache, url) => cache && caches.match(url, { cacheName: PREFIX + cache, ignoreVary: true });
const cacheNames = async () => (await caches.keys()).filter((name) => name.startsWith(PREFIX)).map((name) => name.slice(PREFIX.length));
/** The same response without its address. A worker would lose its query to that address, and a page must not come from a redirect. */
const unaddressed = (response) => new Response(response.body, response);

/** @type {Promise<State> | undefined} */
let loaded;
/** Tabs that are still loading. The browser does not list them yet. */
const opening = new Set();
/** Changes to the releases take turns. */
let turn = Promise.resolve();

function inTurn(job) {
  const done = turn.then(job);
  turn = done.catch(() => {});
  return done;
}

function state() {
  return (loaded ??= copyIn(STATE, SCOPE).then((stored) => stored.json()).catch(() => ({ tabs: {} })));
}

async function saveState() {
  await (await open(STATE)).put(SCOPE, new Response(JSON.stringify(await state())));
}

/** Notes the release of a tab. A full store does not stop the tab. */
async function noteTab(id, release) {
  (await state()).tabs[id] = release;
  await saveState().catch(() => {});
}

/** The promise's value. It fails if that takes more than `ms`. */
function within(ms, promise) {
  let timer;
  const late = new Promise((_, reject) => (timer = setTimeout(reject, ms, new Error("the server is not responding"))));
  return Promise.race([promise, late]).finally(() => clearTimeout(timer));
}

/** @returns {Promise<Download>} It fails if the server is silent for `ms`, at the start or in the middle. */
async function download(request, ms, cache) {
  const stop = new AbortController();
  try {
    // Any option would make an ordinary request of a navigation.
    const response = await within(ms, request.mode === "navigate" ? fetch(request) : fetch(request, { cache, signal: stop.signal }));
    const [reader, parts] = [response.clone().body?.getReader(), []];
    for (let part; reader && !(part = await within(ms, reader.read())).done; ) parts.push(part.value);
    return { response, body: new Blob(parts) };
  } catch (cause) {
    stop.abort();
    throw cause;
  }
}

/** The release that a downloaded page names; nothing for any other answer. */
async function releaseOf({ response, body }) {
  return response.ok ? /name="?vitrine-release"? content="?([\w.-]+)/.exec(await body.text())?.[1] : undefined;
}

/** The copy of a file with a hash in its name, from any release. */
async function hashedCopy(url) {
  for (const cache of await cacheNames()) {
    const copy = await copyIn(cache, url);
    if (copy) return copy;
  }
}

/** @returns {Promise<Download>} A file that matches the hash in its name. What the page has just loaded comes from the HTTP cache. */
async function verified(name) {
  const url = address(name);
  const copy = await hashedCopy(url);
  if (copy) return { response: copy, body: await copy.clone().blob() };
  for (const cache of ["force-cache", "reload"]) {
    const file = await download(url, SILENCE_MS_MAX, cache);
    const digest = new Uint8Array(await crypto.subtle.digest("SHA-256", await file.body.arrayBuffer()), 0, 8);
    if (Array.from(digest, (byte) => byte.toString(16).padStart(2, "0")).join("") === hashOf(url)) return file;
  }
  throw new Error(`${name} is missing on the server, or was changed there`);
}

/** @returns {Promise<Contents | undefined>} */
async function contentsOf(release) {
  return (await copyIn(release, address(release)))?.json();
}

/** Adds files to the cache of a release. Nothing is written until all have arrived. */
async function store(release, names) {
  const missing = [];
  for (const name of names) if (!(await copyIn(release, address(name)))) missing.push(name);
  const files = await Promise.all(missing.map(verified));
  const bytes = files.reduce((sum, { body }) => sum + body.size, 0);
  const { quota = Infinity, usage = 0 } = (await navigator.storage?.estimate?.()) ?? {};
  // The visitor's cluster needs room too.
  if (bytes > 0 && quota - usage < 2 * bytes) throw new DOMException("the browser's storage is full", "QuotaExceededError");
  const cache = await open(release);
  for (const [n, name] of missing.entries()) await cache.put(address(name), files[n].response);
}

/** Keeps the files of the Code panel for a release that is kept. */
async function keepCode(release) {
  const contents = await contentsOf(release);
  if (contents) await store(release, contents.code);
}

async function hasCode(release) {
  const [first] = (await contentsOf(release))?.code ?? [];
  return Boolean(first && (await copyIn(release, address(first))));
}

/** The addresses of the lessons that are kept with another text than their release has. */
async function editsIn(release) {
  const edits = [];
  for (const [name, text] of Object.entries((await contentsOf(release))?.texts ?? {})) {
    if ((await (await copyIn(release, address(name)))?.text()) !== text) edits.push(address(name));
  }
  return edits;
}

/** Makes the release that the server has now the current one, or fails and leaves the current one as it is. */
async function update(pageUrl) {
  const page = await download(withoutQuery(pageUrl), SILENCE_MS_MAX, "no-cache");
  const [release, now] = [await releaseOf(page), await state()];
  if (!release) throw new Error("the server returned a different page");
  // The page is the last file that a cache gets.
  const isWhole = await copyIn(release, SCOPE);
  try {
    if (!isWhole) {
      const { files, texts } = JSON.parse(await (await verified(release)).body.text());
      await store(release, [release, ...files]);
      const cache = await open(release);
      await Promise.all(Object.entries(texts).map(([name, text]) => cache.put(address(name), textResponse(name, text))));
      await Promise.allSettled((await editsIn(now.current)).map((url) => keepEdited(release, url)));
    }
    await (await open(release)).put(SCOPE, unaddressed(page.response));
  } catch (cause) {
    if (!isWhole) await caches.delete(PREFIX + release);
    throw cause;
  }
  now.usesCode ||= await hasCode(now.current);
  now.current = release;
  await saveState();
  // The page works without these files, so they do not hold the update back. Each visit tries again.
  if (now.usesCode) await keepCode(release).catch(() => {});
}

function textResponse(name, text) {
  return new Response(text, { headers: { "Content-Type": name.endsWith(".svg") ? "image/svg+xml" : "text/plain; charset=utf-8" } });
}

/** Deletes the releases that are neither current nor open in a tab. */
async function tidy() {
  const now = await state();
  // A tab can finish opening while the browser makes its list, so these are chosen first.
  const opened = Object.keys(now.tabs).filter((id) => !opening.has(id));
  const live = (await clients.matchAll({ includeUncontrolled: true })).map(({ id }) => id);
  for (const id of opened) if (!live.includes(id)) delete now.tabs[id];
  const needed = [STATE, ADDED, now.current, ...Object.values(now.tabs)];
  for (const cache of await cacheNames()) if (!needed.includes(cache)) await caches.delete(PREFIX + cache);
  await saveState();
}

/** Removes this worker and its caches if something else has taken the page's place. A login page of a network does not count. */
async function leaveIfReplaced() {
  if (!IS_LOCAL && ![404, 410].includes((await fetch(location.href, { cache: "no-store" })).status)) return;
  loaded = Promise.resolve({ tabs: {} });
  await registration.unregister();
  for (const cache of await cacheNames()) await caches.delete(PREFIX + cache);
}

/** The answer to a visitor who opens the page. */
async function answerPage(event) {
  const { request, resultingClientId } = event;
  const now = await state();
  const show = (release, response) => {
    opening.add(resultingClientId);
    event.waitUntil(noteTab(resultingClientId, release));
    return response;
  };
  const showCurrent = async () => show(now.current, await copyIn(now.current, SCOPE));
  if (!(await copyIn(now.current, SCOPE))) return fetch(request);
  const page = await download(request, WAIT_MS_MAX).catch(() => {});
  if (!page || (!IS_LOCAL && (page.response.status === 404 || page.response.status >= 500))) return showCurrent();
  const release = await releaseOf(page);
  if (!release) {
    // A host may redirect index.html to its folder.
    if (page.response.type !== "opaqueredirect" || withoutQuery(request.url) === SCOPE) event.waitUntil(leaveIfReplaced().catch(() => {}));
    return page.response;
  }
  if (release === now.current) return show(release, page.response);
  // A slow update goes on in the background, and the next visit gets it.
  const updated = inTurn(() => update(request.url));
  event.waitUntil(updated.catch(() => {}));
  const failure = await within(WAIT_MS_MAX, updated).catch((cause) => cause);
  // All files have arrived and only the room is missing, so the new release can run from the server.
  return failure?.name === "QuotaExceededError" ? show(release, page.response) : showCurrent();
}

/** The frame for code, from the release that has it. */
async function frameCopy(url) {
  for (const cache of await cacheNames()) {
    const text = (await contentsOf(cache))?.frames?.[url.slice(SCOPE.length)];
    if (text) return new Response(text, { headers: { "Content-Type": "text/html; charset=utf-8" } });
  }
}

/** The answer for a file with a hash in its name. */
async function answerHashed(event) {
  const { request } = event;
  const url = withoutQuery(request.url);
  const copy = await hashedCopy(url);
  if (!copy) event.waitUntil(state().then(({ current }) => keepUsed(current, url)).catch(() => {}));
  if (!url.startsWith(address("code-frame-"))) return copy ? (url === request.url ? copy : unaddressed(copy)) : fetch(request);
  // A frame with the attribute `sandbox` never asks a service worker. This header gives it the same sandbox (web/code/src/runner/page.ts).
  const frame = unaddressed((await frameCopy(url)) ?? copy ?? (await fetch(url)));
  frame.headers.set("Content-Security-Policy", "sandbox allow-scripts");
  return frame;
}

/** A text of the static site, from the current release. */
async function siteCopy(url) {
  const { current } = await state();
  const { site } = (await contentsOf(current)) ?? {};
  const path = withoutQuery(url).slice(SCOPE.length).replace(/\/$/, "/index.html");
  const text = site && (await (await copyIn(current, address(site)))?.json())?.[path];
  if (text) return new Response(text, { headers: { "Content-Type": `${SITE_TYPES[path.split(".").pop()]}; charset=utf-8` } });
}

/** The answer for a page of the static site, its style or its script. */
async function answerSite({ request }) {
  const fetched = fetch(request);
  const response = await within(WAIT_MS_MAX, fetched).catch(() => {});
  const hasFailed = !response || (!IS_LOCAL && (response.status === 404 || response.status >= 500));
  return (hasFailed && (await siteCopy(request.url))) || fetched;
}

/** Whether a download is a file. Networks with a login page, and some hosts, answer every request with HTML. */
async function isFile({ response, body }) {
  return response.status === 200 && !/^\s*<(!doctype html|html|head|meta|script)/i.test(await body.slice(0, 200).text());
}

/** Makes the copy of a file follow the server. Beyond the limit, the files that were used longest ago go. */
async function keepFile(cacheName, url, file) {
  const cache = await open(cacheName);
  if (!(await isFile(file)) || file.body.size > ADDED_FILE_BYTES_MAX) return cache.delete(url, { ignoreVary: true });
  await cache.put(url, new Response(file.body, { headers: { "Content-Type": file.response.headers.get("Content-Type") ?? "" } }));
  if (cacheName === ADDED) for (const old of (await cache.keys()).slice(0, -ADDED_FILES_MAX)) await cache.delete(old);
}

/** The answer for a file that keeps its name when it changes. */
async function answerFile(event) {
  const { request } = event;
  const { current, tabs } = await state();
  const release = tabs[event.clientId];
  // The incidents are kept with the site's texts, because a first visit does not download those.
  const incident = (url) => (url.startsWith(`${SCOPE}incidents/`) ? siteCopy(url) : undefined);
  const copyOf = async (url) => (await copyIn(release ?? current, url)) ?? (await copyIn(ADDED, url)) ?? incident(url);
  // This may be another page of the site, so its request is not touched.
  if (!release) return fetch(request).catch(async () => (await copyOf(request.url)) ?? Response.error());
  const [builtIn, copy] = [await copyIn(release, request.url), await copyOf(request.url)];
  // The page asks for a translation first, and takes the original if that fails.
  const hasStandIn = copy ?? (await copyOf(request.url.replace(/\.[a-z]{2}\.md$/, ".md")));
  const file = await download(request, hasStandIn ? WAIT_MS_MAX : SILENCE_MS_MAX).catch(() => {});
  if (!file || file.response.status >= 500) return copy ?? file?.response ?? Response.error();
  const isMissing = !(await isFile(file));
  // A release stays whole while its files are being uploaded.
  if (builtIn && isMissing) return copy;
  const isInDoubt = builtIn ? (await builtIn.text()) !== (await file.body.text()) : copy && isMissing;
  if (isInDoubt) {
    // A teacher has changed the file, or the server has another release, or the answer is not the server's.
    const { url } = await clients.get(event.clientId);
    const served = await download(withoutQuery(url), WAIT_MS_MAX, "no-cache").then(releaseOf, () => {});
    if (builtIn ? served !== release : !served) return copy;
  }
  if (isInDoubt || !builtIn) event.waitUntil(keepFile(builtIn ? release : ADDED, request.url, file).catch(() => {}));
  return file.response;
}

/** Keeps a file that a tab has loaded from the server. One file of the Code panel brings all of them. */
async function keepUsed(release, url) {
  if (hashOf(url)) {
    if ((await contentsOf(release))?.code.map(address).includes(url)) await inTurn(() => keepCode(release));
  } else if (!isPage(url) && !(await copyIn(release, url)) && !(await copyIn(ADDED, url))) {
    await keepFile(ADDED, url, await download(url, SILENCE_MS_MAX, "force-cache"));
  }
}

/** Keeps what the server has in place of a lesson of the release. A teacher may have changed it. */
async function keepEdited(release, url) {
  if (hashOf(url) || isPage(url) || !(await copyIn(release, url))) return;
  const file = await download(url, SILENCE_MS_MAX, "no-cache");
  if (await isFile(file)) await keepFile(release, url, file);
}

/** Does what a tab asks once it runs (static/boot.js). Says whether the page opens offline now, and why an update failed. */
async function keep(tab, { release, used, isInstalled }) {
  await noteTab(tab.id, release);
  const isFirstVisit = !(await state()).current;
  const failure = await inTurn(() => update(tab.url)).catch((cause) => cause);
  const { current } = await state();
  if (!failure) await Promise.allSettled(used.map((url) => keepUsed(current, url)));
  // Later visits ask through this worker, which notices an edit then.
  if (isFirstVisit && current === release) await Promise.allSettled(used.map((url) => keepEdited(release, url)));
  if (isInstalled) await inTurn(() => keepCode(current)).catch(() => {});
  await inTurn(tidy).catch(() => {});
  return { isKept: Boolean(await copyIn(current, SCOPE)), failure: failure?.message };
}

addEventListener("install", () => skipWaiting());
addEventListener("activate", (event) => event.waitUntil(clients.claim()));
addEventListener("message", (event) => {
  const reply = keep(event.source, event.data).catch((cause) => ({ isKept: false, failure: cause.message }));
  event.waitUntil(reply.then((reply) => event.ports[0].postMessage(reply)));
});
addEventListener("fetch", (event) => {
  const { method, url, mode, destination } = event.request;
  if (method !== "GET" || !url.startsWith(`${location.origin}/`)) return;
  if (opening.has(event.clientId)) event.waitUntil(clients.get(event.clientId).then((tab) => tab && opening.delete(tab.id)));
  // A browser whose caches fail still gets the page from the server.
  const answerWith = (answer) => event.respondWith(answer(event).catch(() => fetch(event.request)));
  if (hashOf(url)) answerWith(answerHashed);
  else if (isPage(url)) mode === "navigate" && answerWith(answerPage);
  else if (isInSite(url) && (mode === "navigate" || url.endsWith(".html") || ["style", "script"].includes(destination))) answerWith(answerSite);
  else if (mode !== "navigate" && ["", "image", "manifest"].includes(destination)) answerWith(answerFile);
});
