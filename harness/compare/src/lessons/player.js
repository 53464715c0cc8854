'use strict';
// The runs of a lesson under the reader's hand. All that is shown comes from the record in #runs; the pictures are those of the page.
(() => {
  const { values, runs } = JSON.parse(document.getElementById('runs').textContent);
  const player = document.getElementById('player');
  const find = name => player.querySelector(name);
  const [screen, says, note, ask, clock] = ['.screen', '.says', '.note', '.ask', 'output'].map(find);
  const [back, play, next, slider] = ['.back', '.play', '.next', 'input'].map(find);
  const takes = [...player.querySelectorAll('.takes button')];
  const stages = [...document.querySelectorAll('template.stage-of')];
  const isStill = matchMedia('(prefers-reduced-motion: reduce)');
  const SPEED = 45; // of the slider, in a second; a message takes about half of one
  let run, far, goal, isPlaying, shownEvent, frame, since, rest;

  const element = (name, className, ...inside) => {
    const made = document.createElement(name);
    made.className = className;
    made.append(...inside);
    return made;
  };
  const button = (text, pressed) => {
    const made = element('button', '', text);
    made.type = 'button';
    made.addEventListener('click', pressed);
    return made;
  };

  const length = () => run.pace[run.pace.length - 1][1];
  // the time at a place of the slider
  const timeAt = place => {
    const at = Math.max(1, run.pace.findIndex(([, far]) => far >= place));
    const [[from, a], [to, b]] = [run.pace[at - 1], run.pace[at]];
    return b > a ? from + (to - from) * (place - a) / (b - a) : to;
  };
  const farOf = event => run.events[event][0];
  const eventAt = place => run.events.findLastIndex(([far]) => far <= place + 0.01);

  const chip = held => {
    const made = element('span', `value v${held.value}`);
    if (held.of) made.append(element('small', '', `${held.of} `));
    made.append(values[held.value]);
    if (held.version) made.append(element('small', '', ` ${held.version}`));
    return made;
  };

  const place = name => {
    const { left, top } = run.boxes[name].style;
    return [parseFloat(left), parseFloat(top)];
  };

  const showHosts = time => {
    for (const [name, views] of run.hosts) {
      const view = views.findLast(([at]) => at <= time)[1];
      const box = run.boxes[name];
      if (box.view === view) continue;
      box.view = view;
      box.querySelector('.role').textContent = view.role;
      box.querySelector('.holds').replaceChildren(...view.holds.flatMap(held => [' ', chip(held)]));
      box.classList.toggle('leads', view.is_leader);
    }
  };

  const showMessages = time => {
    run.messages.forEach((message, at) => {
      // a lost one is seen at the wall for a while
      const isUnderWay = message.sent <= time && time < message.ends + (message.lost ? 30 : 0);
      let moving = run.moving.get(at);
      if (!isUnderWay) {
        if (moving) moving.remove();
        run.moving.delete(at);
        return;
      }
      if (!moving) {
        const colour = message.value === null ? '' : `v${message.value}`;
        moving = element('span', `message ${colour}`, message.value === null ? message.word : values[message.value]);
        run.moving.set(at, moving);
        run.stage.append(moving);
      }
      // at a cut it ends or waits, until the second half of its way
      let way = Math.min(0.5, (time - message.sent) / message.takes);
      if (!message.lost) way = Math.max(way, 1 - (message.ends - time) / message.takes);
      moving.classList.toggle('stopped', way === 0.5);
      moving.classList.toggle('lost', message.lost && way === 0.5);
      const [[x1, y1], [x2, y2]] = [place(message.from), place(message.to)];
      moving.style.left = `${x1 + (x2 - x1) * way}%`;
      moving.style.top = `${y1 + (y2 - y1) * way}%`;
    });
  };

  const answer = (question, chosen) => {
    question.chosen = chosen;
    showQuestion(shownEvent);
    ask.querySelector('.reply')?.focus();
  };

  const showQuestion = event => {
    const question = run.questions.find(one => one.event === event);
    const isOpen = question !== undefined && question.chosen === undefined;
    run.stage.classList.toggle('covered', isOpen && question.covers);
    for (const box of Object.values(run.boxes)) {
      const choice = isOpen && question.covers && question.choices.find(one => one.text === box.dataset.host);
      box.onclick = choice ? () => answer(question, choice) : null;
      box.classList.toggle('choice', Boolean(choice));
    }
    ask.hidden = question === undefined;
    if (question === undefined) return;
    const choices = element('div', 'choices', ...question.choices.map(choice => {
      const made = button(choice.text, () => answer(question, choice));
      if (question.chosen) made.classList.add(choice.is_right ? 'right' : 'other');
      made.setAttribute('aria-pressed', question.chosen === choice);
      return made;
    }));
    ask.replaceChildren(element('p', 'question', question.asks), choices);
    if (question.chosen) {
      const reply = element('p', 'reply', `${question.chosen.reply} ${question.then}`);
      reply.tabIndex = -1;
      ask.append(reply);
    }
  };

  const show = () => {
    const time = timeAt(far);
    showHosts(time);
    showMessages(time);
    for (const wall of run.walls) wall.classList.toggle('off', !(wall.dataset.from <= time && time < wall.dataset.to));
    const event = eventAt(far);
    if (event !== shownEvent) {
      shownEvent = event;
      says.textContent = event < 0 ? run.begins : run.events[event][1];
      const begins = run === runs[0] ? 'Press “Next” or move the slider.' : 'Everything else is unchanged.';
      note.textContent = event < 0 ? begins : run.events[event][2] ?? '';
      slider.setAttribute('aria-valuetext', says.textContent);
      showQuestion(event);
    }
    slider.value = far;
    clock.textContent = `${(time / 1000).toFixed(3)} s`;
    back.disabled = far <= 0;
    play.textContent = isPlaying ? 'Pause' : 'Play';
    const isOver = far >= length();
    if (isOver) takes[runs.indexOf(run)].classList.add('seen');
    next.textContent = isOver && unseen() ? 'Try a change' : 'Next';
    next.disabled = isOver && !unseen();
  };

  const unseen = () => takes.find(take => !take.classList.contains('seen'));
  const isOpen = event => run.questions.some(question => question.event === event && question.chosen === undefined);

  const stop = () => {
    cancelAnimationFrame(frame);
    clearTimeout(rest);
    isPlaying = false;
    goal = undefined;
  };

  const goalAfter = place => {
    const event = eventAt(place) + 1;
    return event < run.events.length ? farOf(event) : length();
  };

  // as long as it takes to read what is said
  const reading = () => 900 + 45 * (says.textContent.length + note.textContent.length);

  const arrived = () => {
    far = goal;
    goal = undefined;
    show();
    if (!isPlaying) return;
    if (far >= length() || isOpen(shownEvent)) {
      isPlaying = false;
      show();
    } else {
      rest = setTimeout(() => go(goalAfter(far)), reading());
    }
  };

  const move = now => {
    far += (now - (since ?? now)) / 1000 * SPEED;
    since = now;
    if (far >= goal) { arrived(); return; }
    show();
    frame = requestAnimationFrame(move);
  };

  const go = to => {
    cancelAnimationFrame(frame);
    clearTimeout(rest);
    [goal, since] = [to, undefined];
    if (isStill.matches) arrived();
    else frame = requestAnimationFrame(move);
  };

  // who presses again while it moves has seen enough of it
  const forward = () => {
    if (far >= length()) {
      unseen()?.click();
      return;
    }
    isPlaying = false;
    if (goal !== undefined) far = goal;
    screen.scrollIntoView({ block: 'nearest' });
    go(goalAfter(far));
  };
  const backward = () => {
    stop();
    const event = eventAt(far);
    far = event > 0 ? farOf(event - 1) : 0;
    show();
  };

  const choose = at => {
    stop();
    run = runs[at];
    run.stage = stages[at].content.firstElementChild.cloneNode(true);
    run.boxes = Object.fromEntries([...run.stage.querySelectorAll('.host')].map(box => [box.dataset.host, box]));
    run.walls = run.stage.querySelectorAll('.wall');
    run.moving = new Map();
    screen.replaceChildren(run.stage);
    [far, shownEvent] = [0, undefined];
    slider.max = length();
    takes.forEach((take, other) => take.setAttribute('aria-pressed', other === at));
    show();
  };

  const toggle = () => {
    if (isPlaying) { stop(); show(); return; }
    if (far >= length()) far = 0;
    isPlaying = true;
    go(goalAfter(far));
  };

  next.addEventListener('click', forward);
  back.addEventListener('click', backward);
  play.addEventListener('click', toggle);
  slider.addEventListener('input', () => { stop(); far = Number(slider.value); show(); });
  takes.forEach((take, at) => take.addEventListener('click', () => {
    choose(at);
    screen.scrollIntoView({ block: 'nearest' });
    isPlaying = true;
    show();
    rest = setTimeout(() => go(goalAfter(far)), reading());
  }));
  // the arrows go from event to event, also where the slider has the focus
  player.addEventListener('keydown', event => {
    const does = { ArrowRight: forward, ArrowLeft: backward }[event.key];
    if (!does) return;
    event.preventDefault();
    does();
  });
  document.documentElement.classList.add('plays');
  player.hidden = false;
  choose(0);
})();
