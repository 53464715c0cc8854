'use strict';
// Draws the hosts and the messages of a run at one point in time.
/* exported animateStage */

/** @typedef {{ value: number, of?: string, version?: string }} StoredValue */
/** @typedef {{ role: string, is_leader: boolean, holds: StoredValue[] }} HostView */
/**
 * @typedef {{ from: string, to: string, sent: number, ends: number, takes: number, lost: boolean,
 *   value: number | null, word: string }} Message
 */
/** @typedef {{ values: string[], hosts: [string, [number, HostView][]][], messages: Message[] }} Timeline */

/**
 * Returns a function that shows the given time, in milliseconds.
 * @param {Element} stage The diagram, with one `.host` for each host and one `.wall` for each partition.
 * @param {Timeline} timeline
 * @returns {(time: number) => void}
 */
function animateStage(stage, { values, hosts, messages }) {
  const boxes = new Map([...stage.querySelectorAll('div')].map(box => [box.dataset.host, box]));
  /** @type {Map<string, HostView>} */
  const shownViews = new Map();
  /** @type {Map<Message, HTMLElement>} */
  const inFlight = new Map();

  /** @type {(name: string, className: string, text: string) => HTMLElement} */
  const element = (name, className, text) => Object.assign(document.createElement(name), { className, textContent: text });

  /** @param {StoredValue} held */
  const chip = held => {
    const created = element('span', `value v${held.value}`, values[held.value]);
    if (held.of) created.prepend(element('small', '', `${held.of} `));
    if (held.version) created.append(element('small', '', ` ${held.version}`));
    return created;
  };

  /** @param {string} name */
  const coordinates = name => {
    const style = boxes.get(name)?.style;
    return [parseFloat(style?.left ?? ''), parseFloat(style?.top ?? '')];
  };

  /**
   * Returns the point at a share of the way between two hosts.
   * @type {(from: string, to: string, progress: number) => number[]}
   */
  const pointOnWay = (from, to, progress) => {
    const [[x1, y1], [x2, y2]] = [coordinates(from), coordinates(to)];
    return [x1 + (x2 - x1) * progress, y1 + (y2 - y1) * progress];
  };

  /** @param {number} time */
  const showHosts = time => {
    for (const [name, views] of hosts) {
      const view = views.findLast(([start]) => start <= time)?.[1];
      const box = boxes.get(name);
      if (!view || !box || shownViews.get(name) === view) continue;
      shownViews.set(name, view);
      box.querySelector('.role')?.replaceChildren(view.role);
      box.querySelector('.holds')?.replaceChildren(...view.holds.flatMap(held => [' ', chip(held)]));
      box.classList.toggle('leads', view.is_leader);
    }
  };

  /** @type {(message: Message, time: number) => void} */
  const showMessage = (message, time) => {
    let moving = inFlight.get(message);
    // A lost message stays visible at the partition for a short time.
    if (time < message.sent || time >= message.ends + (message.lost ? 30 : 0)) {
      moving?.remove();
      inFlight.delete(message);
      return;
    }
    if (!moving) {
      moving = message.value === null
        ? element('span', 'message', message.word)
        : element('span', `message v${message.value}`, values[message.value]);
      inFlight.set(message, moving);
      stage.append(moving);
    }
    // A message that meets a partition stops halfway. It is either lost there or waits until it can travel the second
    // half.
    let progress = Math.min(0.5, (time - message.sent) / message.takes);
    if (!message.lost) progress = Math.max(progress, 1 - (message.ends - time) / message.takes);
    moving.classList.toggle('stopped', progress === 0.5);
    moving.classList.toggle('lost', message.lost && progress === 0.5);
    const [x, y] = pointOnWay(message.from, message.to, progress);
    moving.style.left = `${x}%`;
    moving.style.top = `${y}%`;
  };

  return time => {
    showHosts(time);
    for (const message of messages) showMessage(message, time);
    for (const wall of stage.querySelectorAll('.wall')) {
      const [from, to] = ['data-from', 'data-to'].map(name => Number(wall.getAttribute(name)));
      wall.classList.toggle('off', time < from || time >= to);
    }
  };
}
