"use strict";
// Dims the dots of rows that are filtered out, and highlights the dot of the row under the pointer.
{
  const body = document.querySelector("table.sortable tbody");
  const dots = [...document.querySelectorAll(".dot")];
  const keyOf = element => `${element.dataset.system} ${element.dataset.faults}`;

  document.addEventListener("filtered", () => {
    const shown = new Set([...body.rows].filter(row => !row.hidden).map(keyOf));
    for (const dot of dots) dot.classList.toggle("off", !shown.has(keyOf(dot)));
  });
  body.addEventListener("pointerover", event => {
    const row = event.target.closest("tr");
    if (row) for (const dot of dots) dot.classList.toggle("on", keyOf(dot) === keyOf(row));
  });
}
