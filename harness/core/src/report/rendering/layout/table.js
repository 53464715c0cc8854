"use strict";
// Sorts the table when a heading is clicked, and filters it by the form fields. Without this script, the page shows the
// whole table. A table without rows has no form.
for (const form of document.querySelectorAll("form.filters")) {
  const body = document.querySelector("table.sortable tbody");
  const liveRegion = document.getElementById("said");
  const rows = [...body.rows];
  const headers = [...body.parentElement.tHead.rows[0].cells];
  form.hidden = false;

  // A dropdown must match one of the row's words. A checked box requires the row to have the data attribute of the same
  // name. A text field matches any substring.
  function matches(row, field) {
    const wanted = field.value.trim().toLowerCase();
    if (!field.name) return true;
    if (field.type === "checkbox") return !field.checked || field.name in row.dataset;
    if (field.tagName === "SELECT") return !wanted || row.dataset[field.name].toLowerCase().split(" ").includes(wanted);
    return (row.dataset[field.name] ?? row.textContent).toLowerCase().includes(wanted);
  }

  function filter() {
    const fields = [...form.elements];
    for (const row of rows) row.hidden = !fields.every(field => matches(row, field));
    const shown = rows.filter(row => !row.hidden).length;
    liveRegion.textContent = `${shown} of ${rows.length} rows are shown`;
    const count = document.getElementById("count");
    if (count) count.textContent = liveRegion.textContent;
    document.dispatchEvent(new Event("filtered"));
  }
  form.addEventListener("input", filter);
  form.addEventListener("submit", event => event.preventDefault());

  function compare(column, sign) {
    return (a, b) => {
      const [x, y] = [a.cells[column], b.cells[column]];
      if (!("key" in x.dataset)) return sign * x.textContent.localeCompare(y.textContent, "en");
      if (!x.dataset.key || !y.dataset.key) return !x.dataset.key - !y.dataset.key;
      return sign * (Number(x.dataset.key) - Number(y.dataset.key));
    };
  }

  headers.forEach((header, column) => {
    const button = document.createElement("button");
    button.type = "button";
    button.textContent = header.textContent;
    header.replaceChildren(button);
    button.addEventListener("click", () => {
      const sign = header.getAttribute("aria-sort") === "ascending" ? -1 : 1;
      for (const other of headers) other.removeAttribute("aria-sort");
      header.setAttribute("aria-sort", sign > 0 ? "ascending" : "descending");
      body.append(...rows.sort(compare(column, sign)));
      liveRegion.textContent = `Sorted by ${button.textContent}, ${header.getAttribute("aria-sort")}`;
    });
  });
}
