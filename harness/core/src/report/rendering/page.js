"use strict";
// Clicking an operation highlights every mention of it and scrolls its timeline into view. Without this script, the
// same links lead to the operation's table row, which links to its bar in the timeline.
const reducedMotion = matchMedia("(prefers-reduced-motion: reduce)").matches;
const liveRegion = document.getElementById("said");

function show(name) {
  for (const marked of document.querySelectorAll(".on")) marked.classList.remove("on");
  const mentions = document.querySelectorAll(`[data-op="${CSS.escape(name)}"]`);
  for (const mention of mentions) mention.classList.add("on");
  const bar = document.getElementById(`${name}-bar`);
  const row = document.getElementById(name);
  // Scroll to the bar's rectangle, because the label can be much wider.
  const shown = (bar && bar.querySelector("rect")) || bar || row;
  if (!shown) return false;
  for (const target of [row, shown]) {
    for (let details = target?.closest("details"); details; details = details.parentElement.closest("details")) details.open = true;
  }
  shown.scrollIntoView({ block: "center", inline: "center", behavior: reducedMotion ? "auto" : "smooth" });
  history.replaceState(null, "", `#${name}`);
  const cells = row ? [...row.cells].map(cell => cell.textContent).join(", ") : name;
  liveRegion.textContent = `Marked in the timeline: ${cells}`;
  return true;
}

document.addEventListener("click", event => {
  const link = event.target.closest("a[data-op]");
  if (!link || event.ctrlKey || event.metaKey || event.shiftKey) return;
  // A click on a bar scrolls to its row. Any other link scrolls to the bar.
  if (link.closest("svg")) {
    show(link.dataset.op);
    const row = document.getElementById(link.dataset.op);
    if (row) row.scrollIntoView({ block: "center", behavior: reducedMotion ? "auto" : "smooth" });
    event.preventDefault();
  } else if (show(link.dataset.op)) {
    event.preventDefault();
  }
});

addEventListener("keydown", event => {
  if (event.key === "Escape") for (const marked of document.querySelectorAll(".on")) marked.classList.remove("on");
});

for (const drawing of document.querySelectorAll("svg.zoomable")) {
  let zoom = 1;
  const tools = document.createElement("div");
  tools.className = "tools";
  const button = (text, label, next) => {
    const element = document.createElement("button");
    element.type = "button";
    element.textContent = text;
    element.setAttribute("aria-label", label);
    element.addEventListener("click", () => {
      const frame = drawing.parentElement;
      const middle = (frame.scrollLeft + frame.clientWidth / 2) / frame.scrollWidth;
      zoom = Math.min(8, Math.max(1, next()));
      drawing.style.width = `${zoom * 100}%`;
      frame.scrollLeft = middle * frame.scrollWidth - frame.clientWidth / 2;
    });
    tools.append(element);
  };
  button("−", "Zoom out", () => zoom / 1.5);
  button("+", "Zoom in", () => zoom * 1.5);
  button("all", "Show all", () => 1);
  drawing.closest("figure").prepend(tools);
}

// A timeline is wider than a phone, so it starts at the anomalous operation.
for (const culprit of document.querySelectorAll("svg a.culprit")) {
  const frame = culprit.closest(".scroll");
  const overflow = culprit.getBoundingClientRect().right - frame.getBoundingClientRect().right;
  if (overflow > 0) frame.scrollLeft += overflow + 8;
}
