"use strict";
// Adds a slider that steps through the event table. For each node, it shows the role, the stored state of the object,
// and the latest event and message. It also marks the current time in the diagrams with a line.
for (const panel of document.querySelectorAll(".moments")) {
  const section = panel.closest("section");
  const moments = [...section.querySelectorAll("tr[data-x]")];
  const [states, caption] = [[...panel.querySelectorAll("tbody tr")], panel.querySelector("caption")];
  const text = row => [...row.cells].map(cell => cell.textContent);

  const description = index => (index === undefined ? "" : text(moments[index])[2]);
  const state = (row, current) => {
    // Use the role and the stored state that the node most recently reported.
    const [, reported] = JSON.parse(row.dataset.states).findLast(([since]) => since <= current);
    // The indices of the rows that concern this node. See `NodeRows` in events.rs.
    const { faults, events, messages } = JSON.parse(row.dataset.rows);
    const fault = faults.findLast(([start, end]) => start <= current && (end === null || current < end));
    const event = events.findLast(index => index <= current);
    const message = messages.findLast(([index]) => index <= current);
    return [...reported, description(fault?.[0]), description(event), message && `${message[1]}: ${description(message[0])}`];
  };

  const lines = [...document.querySelectorAll("header svg.zoomable, #witness ~ * svg.zoomable")].map(figure => {
    const line = document.createElementNS("http://www.w3.org/2000/svg", "line");
    line.setAttribute("class", "now");
    line.setAttribute("y1", 0);
    line.setAttribute("y2", figure.viewBox.baseVal.height - 20);
    figure.append(line);
    const legend = " The blue vertical line marks the event that is selected in the event table.";
    figure.closest("figure").querySelector("figcaption").append(legend);
    return line;
  });

  const show = selected => {
    const [when, who, what] = text(moments[selected]);
    caption.textContent = `${when} · ${who}: ${what}`;
    for (const row of states) {
      for (const [column, text] of state(row, selected).entries()) {
        row.cells[column + 1].textContent = text || "–";
      }
    }
    for (const [other, row] of moments.entries()) row.classList.toggle("on", other === selected);
    for (const line of lines) for (const end of ["x1", "x2"]) line.setAttribute(end, moments[selected].dataset.x);
  };

  const slider = document.createElement("input");
  Object.assign(slider, { type: "range", min: 0, max: moments.length - 1, value: 0 });
  slider.setAttribute("aria-label", "Event");
  slider.addEventListener("input", () => show(slider.valueAsNumber));
  panel.prepend(slider);
  for (const [selected, row] of moments.entries()) {
    row.addEventListener("click", () => {
      slider.value = selected;
      show(selected);
    });
  }
  show(0);
  panel.hidden = false;
}
