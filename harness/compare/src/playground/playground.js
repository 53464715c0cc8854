// Plays the runs that the server has rendered, and replaces the page's content after each click. The forms and the links
// are ordinary ones, so the address always describes what is shown.
/* global animateStage */
(() => {
  /** Simulated milliseconds per real millisecond. A message takes about a third of a second. */
  const SPEED = 0.05;
  /** The longest real time for playing from one event to the next, in milliseconds. */
  const MAX_PLAY_MS = 2500;
  const reducedMotion = matchMedia('(prefers-reduced-motion: reduce)');
  let frame = 0;
  let isLoading = false;
  /**
   * The IDs of the controls that were pressed while a request was pending. A step needs the result of the previous one.
   * @type {string[]}
   */
  const waitingClicks = [];
  let usesKeyboard = false;

  /** @type {(selector: string) => HTMLElement[]} */
  const findAll = selector => [...document.querySelectorAll(selector)].filter(found => found instanceof HTMLElement);
  /** @type {(selector: string, text: string) => void} */
  const setText = (selector, text) => document.querySelector(selector)?.replaceChildren(text);

  /** @param {boolean} playsLastStep */
  const startPlayer = playsLastStep => {
    cancelAnimationFrame(frame);
    const slider = document.getElementById('time');
    if (!(slider instanceof HTMLInputElement)) return;
    const [first, last] = [Number(slider.min), Number(slider.max)];
    const stages = findAll('.pane').map(pane =>
      animateStage(pane.querySelector('.stage') ?? pane, JSON.parse(pane.dataset.timeline ?? '')));
    const rows = findAll('li[data-sent]').filter(row => !row.closest('.final'));
    const times = rows.flatMap(row => [Number(row.dataset.sent), Number(row.dataset.answered)]);
    const events = [first, last, ...times.filter(event => first <= event && event <= last)].sort((a, b) => a - b);
    let time = last;
    let isPlaying = false;

    /** @param {number} shown */
    const show = shown => {
      time = shown;
      for (const showAt of stages) showAt(time);
      for (const row of rows) {
        row.classList.toggle('future', time < Number(row.dataset.sent));
        row.classList.toggle('pending', time < Number(row.dataset.answered));
      }
      const text = `${(time / 1000).toFixed(2)} s`;
      slider.value = String(time);
      slider.setAttribute('aria-valuetext', text);
      setText('#player output', text);
      setText('#play', isPlaying ? 'Pause' : 'Play');
    };

    /** @param {number} shown */
    const jumpTo = shown => {
      cancelAnimationFrame(frame);
      isPlaying = false;
      show(shown);
    };

    const nextEvent = () => events.find(event => event > time) ?? last;

    /** @param {number} goal */
    const playTo = goal => {
      jumpTo(time);
      isPlaying = true;
      let previous = performance.now();
      const move = () => {
        const now = performance.now();
        const gap = nextEvent() - (events.findLast(event => event <= time) ?? first);
        const shown = time + (now - previous) * Math.max(SPEED, gap / MAX_PLAY_MS);
        previous = now;
        if (shown >= goal) return jumpTo(goal);
        show(shown);
        frame = requestAnimationFrame(move);
      };
      move();
    };

    /** @type {(id: string, listener: () => void) => void} */
    const onClick = (id, listener) => document.getElementById(id)?.addEventListener('click', listener);
    onClick('back', () => jumpTo(events.findLast(event => event < time) ?? first));
    onClick('forward', () => (reducedMotion.matches ? jumpTo : playTo)(nextEvent()));
    onClick('play', () => {
      if (isPlaying) return jumpTo(time);
      if (time >= last) show(first);
      playTo(last);
    });
    slider.addEventListener('input', () => jumpTo(Number(slider.value)));
    const isAnimated = playsLastStep && !reducedMotion.matches;
    show(isAnimated ? Number(slider.dataset.lastStep) : last);
    if (isAnimated) playTo(last);
  };

  /**
   * Copies the student's selections, open sections and focus to the new content.
   * @param {HTMLElement} main
   */
  const replaceMain = main => {
    for (const old of findAll('.kept')) {
      const fresh = main.querySelector(`#${CSS.escape(old.id)}`);
      if (old instanceof HTMLDetailsElement && fresh instanceof HTMLDetailsElement) fresh.open = old.open;
      if (old instanceof HTMLSelectElement && fresh instanceof HTMLSelectElement) fresh.selectedIndex = old.selectedIndex;
      if (old instanceof HTMLInputElement && fresh instanceof HTMLInputElement) {
        fresh.value = old.value;
        if (old.checked) fresh.checked = true;
      }
    }
    const focusedId = document.activeElement?.id;
    document.querySelector('main')?.replaceWith(main);
    const focused = focusedId ? document.getElementById(focusedId) : null;
    (focused ?? document.getElementById('undo') ?? document.getElementById('node-n1'))?.focus({ preventScroll: true });
  };

  /** @type {(address: string, control: Element | null, addsStep: boolean) => Promise<void>} */
  const load = async (address, control, addsStep) => {
    if (isLoading) {
      if (control?.id) waitingClicks.push(control.id);
      return;
    }
    isLoading = true;
    document.body.setAttribute('aria-busy', 'true');
    try {
      const response = await fetch(address);
      const text = await response.text();
      const page = new DOMParser().parseFromString(text, 'text/html');
      const main = page.querySelector('main');
      if (!response.ok || !main) return setText('#error', page.getElementById('error')?.textContent ?? text);
      history.pushState(null, '', response.url);
      replaceMain(main);
      setText('#said', page.getElementById('latest')?.textContent ?? '');
      startPlayer(addsStep);
    } catch {
      setText('#error', 'The playground does not respond. Check that `netsplit playground` is still running.');
    } finally {
      isLoading = false;
      document.body.removeAttribute('aria-busy');
      for (const id of waitingClicks.splice(0)) document.getElementById(id)?.click();
    }
  };

  document.addEventListener('submit', event => {
    const form = event.target;
    if (!(form instanceof HTMLFormElement)) return;
    event.preventDefault();
    const fields = [...new FormData(form, event.submitter)].map(([name, value]) => [name, String(value)]);
    load(`/?${new URLSearchParams(fields)}`, event.submitter, form.matches('.actions'));
  });
  document.addEventListener('click', event => {
    const link = event.target instanceof Element ? event.target.closest('.side a, #solve') : null;
    if (!(link instanceof HTMLAnchorElement) || event.ctrlKey || event.metaKey || event.shiftKey) return;
    event.preventDefault();
    load(link.href, link, false);
  });
  document.addEventListener('change', event => {
    const select = event.target;
    if (!(select instanceof HTMLSelectElement) || !select.form?.matches('.designs')) return;
    // The parameters belong to the previous design.
    const parameters = document.getElementById(`${select.id}-parameters`);
    if (parameters instanceof HTMLInputElement) parameters.value = '';
    // Arrow keys select each design on their way, and a design of another service would clear the steps.
    if (!usesKeyboard) select.form.requestSubmit(document.getElementById('do-choose'));
  });
  document.addEventListener('keydown', () => (usesKeyboard = true));
  document.addEventListener('pointerdown', () => (usesKeyboard = false));
  addEventListener('popstate', () => location.reload());
  startPlayer(false);
})();
