// Plays the runs that the server has rendered, and moves through them with the toolbar.
/* global animateDiagram, findAll */
/* exported startPlayer */

/** Simulated milliseconds per real millisecond. A message takes about half a second. */
const SPEED = 0.03;
/** The longest real time for playing from one event to the next, in milliseconds. */
const MAX_PLAY_MS = 4000;
const reducedMotion = matchMedia('(prefers-reduced-motion: reduce)');
let frame = 0;

/** @param {boolean} playsLastStep */
function startPlayer(playsLastStep) {
  cancelAnimationFrame(frame);
  const slider = document.getElementById('time');
  if (!(slider instanceof HTMLInputElement)) return;

  const first = Number(slider.min);
  const last = Number(slider.max);
  const stages = findAll('.pane').map(animateDiagram);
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
    document.querySelector('#player output')?.replaceChildren(text);
    document.getElementById('play')?.setAttribute('aria-label', isPlaying ? 'Pause' : 'Play');
    document.body.classList.toggle('at-end', time >= last);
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

  // The final state comes first, so that the cards have their full height from the start.
  show(last);
  if (playsLastStep && !reducedMotion.matches) {
    show(Number(slider.dataset.lastStep));
    playTo(last);
  }
}
