"use strict";
// The reader moves the operations of a contradiction, and is told what speaks against that order.
for (const game of document.querySelectorAll(".orders")) {
  const list = game.querySelector("ol");
  const places = () => [...list.children].map(item => item.dataset.place).join(" ");
  const judge = () => {
    const order = game.querySelector(`[data-order="${places()}"]`);
    game.querySelector(".against").textContent = `✗ ${order.textContent}`;
  };
  const button = (item, text, label, move) => {
    const made = document.createElement("button");
    made.type = "button";
    made.textContent = text;
    made.setAttribute("aria-label", `${label}: ${item.textContent}`);
    made.addEventListener("click", () => {
      move(item);
      made.focus();
      judge();
    });
    return made;
  };
  for (const item of list.children) {
    item.prepend(
      button(item, "↑", "Earlier", one => one.previousElementSibling?.before(one)),
      button(item, "↓", "Later", one => one.nextElementSibling?.after(one)),
    );
  }
  judge();
  game.hidden = false;
}
