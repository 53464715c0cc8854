// Places a menu next to the host or the link that opened it. The menus are popovers, so the browser opens and closes them.
/* global findAll */
/* exported menuOpener */

/** The distance between a menu and its surroundings, in pixels. */
const MENU_GAP = 10;
/** On a narrow screen, `menus.css` puts the menu at the bottom. */
const narrowScreen = matchMedia('(max-width: 40rem)');

/**
 * The button that opened the latest menu.
 * @type {HTMLElement | null}
 */
let menuOpener = null;

/** @type {(menu: HTMLElement, opener: HTMLElement) => void} */
const placeBesideOpener = (menu, opener) => {
  const box = opener.getBoundingClientRect();
  const fitsRight = box.right + menu.offsetWidth + 2 * MENU_GAP < document.documentElement.clientWidth;
  const left = fitsRight ? box.right + MENU_GAP : box.left - menu.offsetWidth - MENU_GAP;
  const top = Math.min(box.top, innerHeight - menu.offsetHeight - MENU_GAP);

  menu.style.setProperty('--left', `${scrollX + Math.max(MENU_GAP, left)}px`);
  menu.style.setProperty('--top', `${scrollY + Math.max(MENU_GAP, top)}px`);
};

/**
 * Scrolls the diagram into the room above the menu. If the cards do not fit, the ring is centered there.
 * @type {(menu: HTMLElement, opener: HTMLElement) => void}
 */
const revealDiagram = (menu, opener) => {
  const room = innerHeight - menu.offsetHeight;
  const stage = opener.closest('.stage')?.getBoundingClientRect();
  const ring = opener.closest('.ring')?.getBoundingClientRect();
  if (!stage || !ring) return;

  if (stage.height > room) scrollBy(0, ring.top - (room - ring.height) / 2);
  else if (stage.top < 0 || stage.bottom > room) scrollBy(0, stage.top - Math.min(MENU_GAP, room - stage.height));
};

document.addEventListener('click', event => {
  if (!(event.target instanceof Element)) return;

  // A card and a line stand in for their buttons.
  const buttonId = event.target.closest('[data-opens]')?.getAttribute('data-opens');
  const opener = buttonId ? document.getElementById(buttonId) : event.target.closest('.stage button');
  if (!(opener instanceof HTMLButtonElement) || !(opener.popoverTargetElement instanceof HTMLElement)) return;
  event.preventDefault();

  const menu = opener.popoverTargetElement;
  menuOpener?.classList.remove('chosen');
  menuOpener = opener;
  opener.classList.add('chosen');
  opener.focus({ preventScroll: true });

  menu.showPopover();
  (narrowScreen.matches ? revealDiagram : placeBesideOpener)(menu, opener);
  findAll('button:enabled', menu)[0].focus({ preventScroll: true });
});

// Several requests of a menu use the same page and the same link.
document.addEventListener('input', ({ target: field }) => {
  if (!(field instanceof HTMLInputElement || field instanceof HTMLSelectElement) || !field.form) return;
  for (const echo of findAll(`[data-echo="${field.name}"]`, field.form)) echo.textContent = field.value;
});
