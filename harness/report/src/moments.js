"use strict";
// Steps through the rows of what happened: each node with its role, what it holds of the object, and what it did, heard and sent last;
// and a line through the figures.
for (const panel of document.querySelectorAll(".moments")) {
  const section = panel.closest("section");
  const moments = [...section.querySelectorAll("tr[data-x]")];
  const [states, caption] = [[...panel.querySelectorAll("tbody tr")], panel.querySelector("caption")];
  const text = row => [...row.cells].map(cell => cell.textContent);

  const description = index => (index === undefined ? "" : text(moments[index])[2]);
  const state = (row, upto) => {
    // The role and what is held, from the moment on at which the node said so.
    const [, says] = JSON.parse(row.dataset.states).findLast(([since]) => since <= upto);
    // The indices of the rows that concern this node. See `NodeRows` in events.rs.
    const { faults, events, messages } = JSON.parse(row.dataset.rows);
    const fault = faults.findLast(([start, end]) => start <= upto && (end === null || upto < end));
    const event = events.findLast(index => index <= upto);
    const message = messages.findLast(([index]) => index <= upto);
    return [...says, description(fault?.[0]), description(event), message && `${message[1]}: ${description(message[0])}`];
  };

  const lines = [...document.querySelectorAll("#witness ~ figure svg, #messages ~ figure svg")].map(figure => {
    const line = document.createElementNS("http://www.w3.org/2000/svg", "line");
    line.setAttribute("class", "now");
    line.setAttribute("y1", 0);
    line.setAttribute("y2", figure.viewBox.baseVal.height - 20);
    figure.append(line);
    return line;
  });

  const show = at => {
    const [when, who, what] = text(moments[at]);
    caption.textContent = `${when} · ${who}: ${what}`;
    for (const row of states) {
      for (const [column, text] of state(row, at).entries()) {
        row.cells[column + 1].textContent = text || "–";
      }
    }
    for (const [other, row] of moments.entries()) row.classList.toggle("on", other === at);
    for (const line of lines) for (const end of ["x1", "x2"]) line.setAttribute(end, moments[at].dataset.x);
  };

  const slider = document.createElement("input");
  Object.assign(slider, { type: "range", min: 0, max: moments.length - 1, value: 0 });
  slider.setAttribute("aria-label", "Event");
  slider.addEventListener("input", () => show(slider.valueAsNumber));
  panel.prepend(slider);
  for (const [at, row] of moments.entries()) {
    row.addEventListener("click", () => {
      slider.value = at;
      show(at);
    });
  }
  show(0);
  panel.hidden = false;
}
