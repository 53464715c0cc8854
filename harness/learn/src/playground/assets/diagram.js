// Draws the hosts, the network links, the messages and the user of one design at one point in time.
/* global colorOf, createElement, fillCard, findAll, valueChip */
/* exported animateDiagram */

/**
 * @typedef {{ from: string, to: string, sent: number, ends: number, lost: boolean,
 *   value: number | null, word: string, is_routine: boolean }} LabeledMessage
 */
/** @typedef {{ node: string, sent: number, answered: number, response: string, is_served: boolean }} UserRequest */
/**
 * @typedef {{ values: string[], hosts: [string, [number, CardView][]][], messages: LabeledMessage[],
 *   requests: UserRequest[] }} Recording
 */
/** @typedef {{ x: number, y: number }} Point A position, in percent of the ring. */
/** @typedef {(time: number) => void} Painter Shows a simulated time, in milliseconds. */

/** How long a lost message stays visible, in simulated milliseconds. */
const LOST_MESSAGE_MS = 15;
/** The share of its way at which a lost message stops, just before the cut. */
const LOST_PROGRESS = 0.4;
/** The share of a link at each end that messages skip, so that they do not cover the name of a host. */
const END_MARGIN = 0.2;

/** @type {(element: HTMLElement, point: Point) => void} */
const moveElement = (element, { x, y }) => {
  element.style.left = `${x}%`;
  element.style.top = `${y}%`;
};

/**
 * Returns the position of a node's user. It is outside the ring, because a partition does not affect users.
 * @type {(node: Point) => Point}
 */
const userPoint = ({ x, y }) => ({ x: x < 50 ? Math.max(6, x - 26) : Math.min(94, x + 26), y });

/** @type {(stage: HTMLElement, values: string[], host: Recording['hosts'][number]) => Painter} */
const hostPainter = (stage, values, [name, views]) => {
  const [card] = findAll(`.card[data-host="${CSS.escape(name)}"]`, stage);
  const [node] = findAll(`.node[data-host="${CSS.escape(name)}"]`, stage);
  /** @type {CardView | undefined} */
  let shownView;

  // A card only grows, so that the ring does not jump back and forth while the run plays.
  const keepHeight = () => (card.style.minHeight = `${card.offsetHeight}px`);

  return time => {
    const view = views.findLast(([start]) => start <= time)?.[1];
    if (!view || view === shownView) return;
    shownView = view;

    fillCard(card, values, view);
    keepHeight();
    node.classList.toggle('leads', view.is_leader);
    node.classList.toggle('stopped', view.is_down);
    node.style.setProperty('--value', colorOf(view.holds.at(-1)?.value ?? null));
    node.setAttribute('aria-description', view.role);
  };
};

/** @type {(wire: HTMLElement) => Painter} */
const wirePainter = wire => {
  /** @type {{ state: string, periods: { start: number, end: number }[] }[]} */
  const faults = ['cut', 'slow'].map(state => ({ state, periods: JSON.parse(wire.dataset[state] ?? '[]') }));

  return time => {
    const fault = faults.find(({ periods }) => periods.some(({ start, end }) => start <= time && time < end));
    wire.dataset.state = fault?.state ?? 'working';
    wire.querySelector('button')?.setAttribute('aria-description', wire.dataset.state);
  };
};

/** @type {(ring: HTMLElement, points: Map<string, Point>, requests: UserRequest[]) => Painter} */
const userPainter = (ring, points, requests) => {
  const [user] = findAll('.user', ring);
  const [tether] = findAll('.tether', ring);

  return time => {
    const request = requests.findLast(({ sent }) => sent <= time);
    const node = request && points.get(request.node);
    user.hidden = !node;
    tether.hidden = !node;
    if (!node) return;

    const point = userPoint(node);
    moveElement(user, point);
    moveElement(tether, { x: (point.x + node.x) / 2, y: node.y });
    tether.style.width = `calc(${Math.abs(point.x - node.x)}% - 2rem)`;

    const isAnswered = request.answered <= time;
    user.classList.toggle('unserved', isAnswered && !request.is_served);
    user.querySelector('span')?.replaceChildren(isAnswered ? request.response : '…');
  };
};

/** @type {(ring: HTMLElement, points: Map<string, Point>, values: string[], message: LabeledMessage) => Painter} */
const messagePainter = (ring, points, values, message) => {
  const sender = points.get(message.from);
  const receiver = points.get(message.to);
  const from = sender ?? (receiver && userPoint(receiver));
  const to = receiver ?? (sender && userPoint(sender));
  /** @type {HTMLElement | undefined} */
  let element;

  return time => {
    if (!from || !to || time < message.sent || time >= message.ends + (message.lost ? LOST_MESSAGE_MS : 0)) {
      element?.remove();
      element = undefined;
      return;
    }

    if (!element) {
      element = createElement('span', message.is_routine ? 'message routine' : 'message', message.word);
      if (message.value !== null) element.append(' ', valueChip(values, message.value));
      ring.append(element);
    }

    const elapsed = (time - message.sent) / Math.max(1, message.ends - message.sent);
    const progress = message.lost ? Math.min(elapsed, LOST_PROGRESS) : elapsed;
    element.classList.toggle('lost', progress < elapsed);

    const share = END_MARGIN + progress * (1 - 2 * END_MARGIN);
    moveElement(element, { x: from.x + (to.x - from.x) * share, y: from.y + (to.y - from.y) * share });
  };
};

/**
 * @param {HTMLElement} pane
 * @returns {Painter}
 */
function animateDiagram(pane) {
  /** @type {Recording} */
  const { values, hosts, messages, requests } = JSON.parse(pane.dataset.timeline ?? '');
  const [ring] = findAll('.ring', pane);

  /** @type {Map<string, Point>} */
  const points = new Map();
  for (const { dataset, style } of findAll('.node', ring)) {
    points.set(dataset.host ?? '', { x: parseFloat(style.left), y: parseFloat(style.top) });
  }

  const painters = [
    ...hosts.map(host => hostPainter(pane, values, host)),
    ...findAll('.wire', ring).map(wirePainter),
    userPainter(ring, points, requests),
    ...messages.map(message => messagePainter(ring, points, values, message)),
  ];
  return time => painters.forEach(paint => paint(time));
}
