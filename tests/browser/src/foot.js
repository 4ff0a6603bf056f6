// `window.foot`: presses the foot of a lesson's card from inside the page, and says whether it can be pressed.
void (window.foot = {
  /** What the foot offers, such as `Run(0) 2 0`: the next thing, the step that is read, and the number of wrong answers. */
  meaning: () => document.querySelector(".card--lesson [data-meaning]")?.dataset.meaning ?? "Preparing",

  /** What leads on: the hint of a challenge, an optional step, or else the first thing in the foot. */
  button: () => document.querySelector("#lesson-hint, #lesson-optional") ?? document.getElementById("card-next"),

  /** Resolves when a change of the page has made `holds` true. */
  until: (holds) => new Promise((resolve) => {
    const look = () => holds() && (observer.disconnect(), resolve());
    const observer = new MutationObserver(look);
    observer.observe(document.body, { subtree: true, childList: true, characterData: true });
    look();
  }),

  /** Drops clicks on the foot while it offers anything else. A wait can end during a slow press, which would then open the next lesson. */
  acceptOnly(meaning) {
    removeEventListener("click", this.filter, true);
    this.filter = (event) => event.target.closest(".foot") && this.meaning() !== meaning && event.stopImmediatePropagation();
    addEventListener("click", this.filter, true);
  },

  /** Enters a command at the prompt, once that has loaded and follows the lesson's client. */
  async type(command) {
    const client = () => document.querySelector(".tx.now small")?.textContent.match(/· (?:on|auf) (\S+)$/)?.[1];
    const isChosen = (name) => name && name === (client() ?? name);
    const prompt = () => isChosen(document.getElementById("script-client")?.value) && document.querySelector("#script-input:enabled");

    // The worker answers in order, so the panel has its list of clients after `vitrine.time()`.
    do await vitrine.time().then(() => new Promise((resolve) => setTimeout(resolve, 10)));
    while (!prompt());

    prompt().value = command;
    prompt().dispatchEvent(new KeyboardEvent("keydown", { key: "Enter", bubbles: true, cancelable: true }));
  },

  /** Presses it, types the command that it asks for if any, and waits for the next thing. */
  async press() {
    const before = this.button();
    const command = before.querySelector(".do__type code")?.textContent;
    before.click();
    if (command) await this.type(command);
    await this.until(() => !before.isConnected && !this.meaning().startsWith("Preparing"));
  },

  /** Presses it until the lesson is done, or until `look`, which sees every state, gives true. Gives the number of presses, without Skip. */
  async finish(look = () => {}) {
    await this.until(() => !this.meaning().startsWith("Preparing"));
    let presses = 0;
    while (!look() && !this.meaning().startsWith("End")) {
      if (this.meaning().startsWith("Stuck")) throw new Error(document.getElementById("card").textContent);
      if (!this.meaning().startsWith("Wait")) presses++;
      await this.press();
    }
    return presses;
  },

  /** What of the foot in `app` is outside the window, covered, or too small for a finger. */
  outOfReach(app = document) {
    if (!app.querySelector(".foot #card-next:not(:disabled)")) return ["there is no next thing"];
    const least = innerWidth < 560 && innerHeight < 480 ? 40 : 44;
    const needed = [...app.querySelectorAll(".foot button:not(#lesson-back), #lesson-asks")];
    return needed.filter((element) => {
      const { left, top, right, bottom, width, height } = element.getBoundingClientRect();
      const isHit = (x, y) => element.contains(document.elementFromPoint(x, y));
      const isSmall = element.matches("button") && Math.min(width, height) < least - 0.1;
      return isSmall || !isHit(left + 4, top + 4) || !isHit(right - 4, bottom - 4);
    }).map((element) => element.textContent || element.title);
  },
})
