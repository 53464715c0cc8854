// Replaces the page's content after each click. The forms and the links are ordinary ones, so the address always
// describes what is shown.
/* global findAll, markSolvedChallenges, menuOpener, startPlayer */
(() => {
  let isLoading = false;
  /**
   * The IDs of the controls that were pressed while a request was pending. A step needs the result of the previous one.
   * @type {string[]}
   */
  const waitingClicks = [];
  let usesKeyboard = false;

  /** @type {(selector: string, text: string) => void} */
  const setText = (selector, text) => document.querySelector(selector)?.replaceChildren(text);

  /**
   * Copies what the student has typed or selected in a control to its replacement.
   * @param {HTMLElement} old
   */
  const restoreControl = old => {
    const fresh = document.getElementById(old.id);
    if (old instanceof HTMLDetailsElement && fresh instanceof HTMLDetailsElement) fresh.open = old.open;
    if (old instanceof HTMLInputElement && fresh instanceof HTMLInputElement) fresh.value = old.value;
    if (old instanceof HTMLSelectElement && fresh instanceof HTMLSelectElement) fresh.value = old.value;
    fresh?.dispatchEvent(new Event('input', { bubbles: true }));
  };

  /**
   * Shows new content, and keeps the open sections, the open menu and the focus.
   * @type {(main: HTMLElement, addsStep: boolean) => void}
   */
  const replaceMain = (main, addsStep) => {
    const keptControls = findAll('.kept, .menu .edited');
    const focusedId = document.activeElement?.id ?? '';
    const openerId = document.querySelector('.menu:popover-open') && menuOpener?.id;

    // The content above the diagram can grow, but the diagram must stay under the pointer.
    const paneIndex = Math.max(0, findAll('.pane').findIndex(pane => pane.contains(document.activeElement)));
    const paneTop = () => findAll('.pane').at(paneIndex)?.getBoundingClientRect().top ?? 0;
    const oldPaneTop = paneTop();

    document.querySelector('main')?.replaceWith(main);
    keptControls.forEach(restoreControl);
    startPlayer(addsStep);
    markSolvedChallenges();
    scrollBy(0, paneTop() - oldPaneTop);

    if (openerId) document.getElementById(openerId)?.click();
    document.getElementById(focusedId)?.focus({ preventScroll: true });
    if (document.activeElement === document.body) findAll('.node')[0]?.focus({ preventScroll: true });
  };

  /** @type {(address: string, control: Element | null, addsStep: boolean) => Promise<void>} */
  const load = async (address, control, addsStep) => {
    if (isLoading) {
      if (control?.id) waitingClicks.push(control.id);
      return;
    }

    for (const field of findAll('.edited', control?.closest('form') ?? document)) field.classList.remove('edited');
    isLoading = true;
    document.body.setAttribute('aria-busy', 'true');
    try {
      const response = await fetch(address);
      const text = await response.text();
      const page = new DOMParser().parseFromString(text, 'text/html');
      const main = page.querySelector('main');
      if (!response.ok || !main) return setText('#error', page.getElementById('error')?.textContent ?? text);

      history.pushState(null, '', response.url);
      replaceMain(main, addsStep);
      setText('#said', page.getElementById('latest')?.textContent ?? '');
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
    for (const menu of findAll(':popover-open')) menu.hidePopover();

    const fields = [...new FormData(form, event.submitter)].map(([name, value]) => [name, String(value)]);
    load(`/?${new URLSearchParams(fields)}`, event.submitter, form.matches('.actions'));
  });

  document.addEventListener('click', event => {
    const link = event.target instanceof Element ? event.target.closest('.scenario a, #undo[href], #solve') : null;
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

  document.addEventListener('input', ({ target }) => {
    if (target instanceof Element) target.classList.add('edited');
  });
  document.addEventListener('keydown', () => (usesKeyboard = true));
  document.addEventListener('pointerdown', () => (usesKeyboard = false));
  addEventListener('popstate', () => location.reload());

  startPlayer(false);
  markSolvedChallenges();
})();
