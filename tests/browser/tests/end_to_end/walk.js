// Returns a seeded random walk through Play: `click()` clicks a visible control, and `problems()` checks the layout.
//
// The path depends only on the seed. The page and the worker decide by `performance.now()` how far time plays, how much of a job is done and
// when a notice leaves, so the walk stops both clocks, and moves them itself. walk.rs adds the worker's half.
async (seed) => {
  const CONTROLS = "button, a[href], input, select, textarea, summary, [role=button], [role=slider], [role^=menuitem]";
  // Menus, and whatever grows with the data: rows, the terminal's connections, and the diagram's nodes and links.
  const LISTS = "li, table, .rows, .menu, .script__menu, .stage svg";
  // These leave Play's layout, open a window of the browser, or need gigabytes. Notices belong to no region.
  const AVOIDED = ".top *, #all-panels, a, input[type=file], .topo__p *, .banner *";
  const STEP_US = 4e5;
  const random = () => (seed = (Math.imul(seed, 1664525) + 1013904223) >>> 0) / 2 ** 32;
  const pick = (all) => all[Math.floor(random() * all.length)];
  const center = (element) => ((box) => [box.x + box.width / 2, box.y + box.height / 2])(element.getBoundingClientRect());
  const visible = () => [...document.querySelectorAll(CONTROLS)].filter((it) => it.contains(document.elementFromPoint(...center(it))));

  let hasChanged = false;
  new MutationObserver(() => (hasChanged = true)).observe(document.body, { subtree: true, childList: true, characterData: true, attributes: true });
  let downloads = 0;
  const { fetch } = self;
  self.fetch = (...args) => {
    downloads++;
    return fetch(...args).then((response) => response.clone().blob().then(() => response)).finally(() => downloads--);
  };
  await codeEditor();

  let nowMs = performance.now();
  performance.now = () => nowMs;
  const workerClock = new BroadcastChannel("clock");
  const moveWorkerClock = () => new Promise((done) => ((workerClock.onmessage = done), workerClock.postMessage(1000)));
  await moveWorkerClock();

  // Pauses time, which a click can start, and waits until the page has been at rest for two rounds. Returns the virtual time.
  const settle = async () => {
    for (let restingRounds = 0; ; ) {
      hasChanged = false;
      const { nowUs, playing } = await vitrine.time();
      // The worker sends its next frame only when its clock has moved.
      await (playing ? vitrine.pause() : moveWorkerClock());
      await new Promise((done) => requestAnimationFrame(() => setTimeout(done, 20)));
      for (const animation of document.getAnimations()) if (animation.effect.getComputedTiming().endTime < Infinity) animation.finish();
      restingRounds = playing || hasChanged || downloads > 0 ? 0 : restingRounds + 1;
      if (restingRounds === 2) return nowUs;
    }
  };

  return {
    async click() {
      const allowed = visible().filter((it) => !it.matches(`${AVOIDED}, :disabled, select, textarea, input:not([type=radio], [type=checkbox])`));
      // Each region is equally likely, so that a long list does not trap the walk.
      const regions = Map.groupBy(allowed, (it) => it.closest(".sheet__h, .sheet, .menu, .app > *"));
      const control = pick(pick([...regions.values()]) ?? [document.querySelector(".scrim, .sheet")]);
      const [clientX, clientY] = center(control);
      control.dispatchEvent(new MouseEvent("click", { bubbles: true, cancelable: true, clientX, clientY }));
      const untilUs = (await settle()) + STEP_US;
      nowMs += 1000;
      for (const callback of intervals.values()) callback();
      // A click that replaces the simulation or seeks in it cancels this call.
      await vitrine.run({ untilUs }).catch(() => vitrine.pause());
      await settle();
      return control.id || control.ariaLabel || control.textContent;
    },
    problems() {
      const { width, height } = document.querySelector(".stage").getBoundingClientRect();
      // The timeline takes its height from the diagram, until the user collapses it again.
      const lent = document.querySelector(".app--tape > .tape")?.offsetHeight ?? 0;
      const share = (width * (height + lent)) / (innerWidth * innerHeight);
      // The side panel and the timeline are separate tools, so the limit holds for the page with either.
      const countWithout = (tool) => visible().filter((it) => !it.closest(`${LISTS}, ${tool}`)).length;
      const count = Math.max(countWithout(".tape"), countWithout(".side, .script, .insp, .code"));
      const halt = document.querySelector(".halt")?.textContent;
      return [share < 0.5 && `the diagram has ${share} of the window`, count > 45 && `${count} controls`, halt].filter(Boolean);
    },
  };
}
