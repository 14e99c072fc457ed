// Copyright (c) 2026, dbfleet contributors
// GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
// SPDX-License-Identifier: GPL-3.0-or-later

// The filter of report.html. Without scripts it stays hidden, and the page shows every node.
"use strict";

const filter = document.getElementById("filter");

// Show the matching nodes of one row of the table, and return their number.
function filterRow(row, name, status) {
  const hasStatus = !status || row.dataset.status === status;
  let matches = 0;
  for (const node of row.querySelectorAll("[data-name]")) {
    node.hidden = !hasStatus || !node.dataset.name.toLowerCase().includes(name);
    if (!node.hidden) matches += 1;
  }
  row.hidden = matches === 0;
  const members = row.querySelector("details");
  if (members) members.open = Boolean(name || status);
  const details = document.getElementById(row.dataset.details);
  if (details) details.hidden = row.hidden;
  return matches;
}

function applyFilter() {
  const name = document.getElementById("filter-name").value.trim().toLowerCase();
  const status = document.getElementById("filter-status").value;
  let matches = 0;
  for (const row of document.querySelectorAll("tbody[data-status]")) {
    matches += filterRow(row, name, status);
  }
  const total = document.querySelectorAll("[data-name]").length;
  document.getElementById("filter-count").value = `${matches} of ${total} nodes`;
}

if (filter) {
  filter.hidden = false;
  filter.addEventListener("input", applyFilter);
  document.getElementById("filter-status").addEventListener("change", applyFilter);
}

addEventListener("beforeprint", () => {
  for (const details of document.querySelectorAll("details:not(.members)")) details.open = true;
});
