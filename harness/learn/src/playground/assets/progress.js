// Remembers in the browser which challenges the student has solved.
/* global findAll */
/* exported markSolvedChallenges */

function markSolvedChallenges() {
  const solvedNow = document.getElementById('solved')?.dataset.challenge;

  for (const link of findAll('.challenges a')) {
    const key = `netsplit-solved-${link.dataset.challenge}`;
    let isSolved = link.dataset.challenge === solvedNow;
    try {
      if (isSolved) localStorage.setItem(key, 'true');
      isSolved = localStorage.getItem(key) !== null;
    } catch {
      // A browser that blocks storage marks only the current challenge.
    }

    link.classList.toggle('done', isSolved);
    if (isSolved) link.setAttribute('aria-description', 'solved');
  }
}
