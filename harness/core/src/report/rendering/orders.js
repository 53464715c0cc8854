"use strict";
// Lets the reader reorder the operations of a counterexample, and explains why the chosen order is invalid.
for (const game of document.querySelectorAll(".orders")) {
  const list = game.querySelector("ol");
  const currentOrder = () => [...list.children].map(item => item.dataset.place).join(" ");
  const showViolation = () => {
    const order = game.querySelector(`[data-order="${currentOrder()}"]`);
    game.querySelector(".against").textContent = `✗ ${order.textContent}`;
  };
  const button = (item, text, label, move) => {
    const element = document.createElement("button");
    element.type = "button";
    element.textContent = text;
    element.setAttribute("aria-label", `${label}: ${item.textContent}`);
    element.addEventListener("click", () => {
      move(item);
      element.focus();
      showViolation();
    });
    return element;
  };
  for (const item of list.children) {
    item.prepend(
      button(item, "↑", "Earlier", entry => entry.previousElementSibling?.before(entry)),
      button(item, "↓", "Later", entry => entry.nextElementSibling?.after(entry)),
    );
  }
  showViolation();
  game.hidden = false;
}
