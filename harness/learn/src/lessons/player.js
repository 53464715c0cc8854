// An interactive player for the runs of a lesson. All data comes from the JSON in #runs, and the diagrams are cloned
// from templates in the page.
(() => {
  const { values, runs } = JSON.parse(document.getElementById('runs').textContent);
  const player = document.getElementById('player');
  const find = selector => player.querySelector(selector);
  const [screen, narration, note, questionPanel, clock] = ['.screen', '.says', '.note', '.ask', 'output'].map(find);
  const [back, play, next, slider] = ['.back', '.play', '.next', 'input'].map(find);
  const runButtons = [...player.querySelectorAll('.takes button')];
  const stages = [...document.querySelectorAll('template.stage-of')];
  const reducedMotion = matchMedia('(prefers-reduced-motion: reduce)');
  const SPEED = 45; // Slider units per second. A message takes about half a second.
  let run, position, goal, isPlaying, shownEvent, frame, lastFrameTime, pauseTimer;

  const element = (name, className, ...children) => {
    const created = document.createElement(name);
    created.className = className;
    created.append(...children);
    return created;
  };
  const button = (text, onClick) => {
    const created = element('button', '', text);
    created.type = 'button';
    created.addEventListener('click', onClick);
    return created;
  };

  const length = () => run.pace[run.pace.length - 1][1];
  // Converts a slider position to simulated time.
  const timeAt = offset => {
    const index = Math.max(1, run.pace.findIndex(([, point]) => point >= offset));
    const [[from, a], [to, b]] = [run.pace[index - 1], run.pace[index]];
    return b > a ? from + (to - from) * (offset - a) / (b - a) : to;
  };
  const positionOf = event => run.events[event][0];
  const eventAt = offset => run.events.findLastIndex(([point]) => point <= offset + 0.01);

  const answer = (question, chosen) => {
    question.chosen = chosen;
    showQuestion(shownEvent);
    questionPanel.querySelector('.reply')?.focus();
  };

  const showQuestion = event => {
    const question = run.questions.find(item => item.event === event);
    const isOpen = question !== undefined && question.chosen === undefined;
    run.stage.classList.toggle('covered', isOpen && question.covers);
    for (const box of Object.values(run.boxes)) {
      const choice = isOpen && question.covers && question.choices.find(item => item.text === box.dataset.host);
      box.onclick = choice ? () => answer(question, choice) : null;
      box.classList.toggle('choice', Boolean(choice));
    }
    questionPanel.hidden = question === undefined;
    if (question === undefined) return;
    const choices = element('div', 'choices', ...question.choices.map(choice => {
      const created = button(choice.text, () => answer(question, choice));
      if (question.chosen) created.classList.add(choice.is_right ? 'right' : 'other');
      created.setAttribute('aria-pressed', question.chosen === choice);
      return created;
    }));
    questionPanel.replaceChildren(element('p', 'question', question.asks), choices);
    if (question.chosen) {
      const reply = element('p', 'reply', `${question.chosen.reply} ${question.then}`);
      reply.tabIndex = -1;
      questionPanel.append(reply);
    }
  };

  const show = () => {
    const time = timeAt(position);
    run.showAt(time);
    const event = eventAt(position);
    if (event !== shownEvent) {
      shownEvent = event;
      narration.textContent = event < 0 ? run.begins : run.events[event][1];
      const hint = run === runs[0] ? 'Press “Next” or move the slider.' : 'Everything else is unchanged.';
      note.textContent = event < 0 ? hint : run.events[event][2] ?? '';
      slider.setAttribute('aria-valuetext', narration.textContent);
      showQuestion(event);
    }
    slider.value = position;
    clock.textContent = `${(time / 1000).toFixed(3)} s`;
    back.disabled = position <= 0;
    play.textContent = isPlaying ? 'Pause' : 'Play';
    const isOver = position >= length();
    if (isOver) runButtons[runs.indexOf(run)].classList.add('seen');
    next.textContent = isOver && nextUnseenRun() ? 'Try a change' : 'Next';
    next.disabled = isOver && !nextUnseenRun();
  };

  const nextUnseenRun = () => runButtons.find(runButton => !runButton.classList.contains('seen'));
  const isOpen = event => run.questions.some(question => question.event === event && question.chosen === undefined);

  const stop = () => {
    cancelAnimationFrame(frame);
    clearTimeout(pauseTimer);
    isPlaying = false;
    goal = undefined;
  };

  const goalAfter = offset => {
    const event = eventAt(offset) + 1;
    return event < run.events.length ? positionOf(event) : length();
  };

  // Returns the time needed to read the current text, in milliseconds.
  const readingTime = () => 900 + 45 * (narration.textContent.length + note.textContent.length);

  const arrived = () => {
    position = goal;
    goal = undefined;
    show();
    if (!isPlaying) return;
    if (position >= length() || isOpen(shownEvent)) {
      isPlaying = false;
      show();
    } else {
      pauseTimer = setTimeout(() => animateTo(goalAfter(position)), readingTime());
    }
  };

  const move = now => {
    position += (now - (lastFrameTime ?? now)) / 1000 * SPEED;
    lastFrameTime = now;
    if (position >= goal) { arrived(); return; }
    show();
    frame = requestAnimationFrame(move);
  };

  const animateTo = to => {
    cancelAnimationFrame(frame);
    clearTimeout(pauseTimer);
    [goal, lastFrameTime] = [to, undefined];
    if (reducedMotion.matches) arrived();
    else frame = requestAnimationFrame(move);
  };

  // Pressing Next during an animation skips the rest of that animation.
  const forward = () => {
    if (position >= length()) {
      nextUnseenRun()?.click();
      return;
    }
    isPlaying = false;
    if (goal !== undefined) position = goal;
    screen.scrollIntoView({ block: 'nearest' });
    animateTo(goalAfter(position));
  };
  const backward = () => {
    stop();
    const event = eventAt(position);
    position = event > 0 ? positionOf(event - 1) : 0;
    show();
  };

  const selectRun = index => {
    stop();
    run = runs[index];
    run.stage = stages[index].content.firstElementChild.cloneNode(true);
    run.boxes = Object.fromEntries([...run.stage.querySelectorAll('.host')].map(box => [box.dataset.host, box]));
    run.showAt = animateStage(run.stage, { values, hosts: run.hosts, messages: run.messages });
    screen.replaceChildren(run.stage);
    [position, shownEvent] = [0, undefined];
    slider.max = length();
    runButtons.forEach((runButton, other) => runButton.setAttribute('aria-pressed', other === index));
    show();
  };

  const toggle = () => {
    if (isPlaying) { stop(); show(); return; }
    if (position >= length()) position = 0;
    isPlaying = true;
    animateTo(goalAfter(position));
  };

  next.addEventListener('click', forward);
  back.addEventListener('click', backward);
  play.addEventListener('click', toggle);
  slider.addEventListener('input', () => { stop(); position = Number(slider.value); show(); });
  runButtons.forEach((runButton, index) => runButton.addEventListener('click', () => {
    selectRun(index);
    screen.scrollIntoView({ block: 'nearest' });
    isPlaying = true;
    show();
    pauseTimer = setTimeout(() => animateTo(goalAfter(position)), readingTime());
  }));
  // The arrow keys step between events, even when the slider has the focus.
  player.addEventListener('keydown', event => {
    const action = { ArrowRight: forward, ArrowLeft: backward }[event.key];
    if (!action) return;
    event.preventDefault();
    action();
  });
  document.documentElement.classList.add('plays');
  player.hidden = false;
  selectRun(0);
})();
