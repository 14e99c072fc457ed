// GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
// SPDX-License-Identifier: GPL-3.0-or-later

// Applications that sync with CouchDB. The argument is a JSON list of {name, password, url, interval}.
// The input lines "write" and "rest" start and end their writes. "restart" rests, and restarts their syncs.
// Each is answered with a line of their states.
const readline = require("readline");
const PouchDB = require("pouchdb-core")
  .plugin(require("pouchdb-adapter-http"))
  .plugin(require("pouchdb-adapter-memory"))
  .plugin(require("pouchdb-replication"));

let isWriting = false;

function start({ name, password, url, interval }) {
  const local = new PouchDB(name, { adapter: "memory" });
  const state = { written: [], refusals: [], ended: "" };

  async function watchedFetch(target, options) {
    const response = await PouchDB.fetch(target, options);
    const isNewCheckpoint = response.status === 404 && target.includes("/_local/");
    if ([401, 403, 404].includes(response.status) && !isNewCheckpoint) {
      state.refusals.push(`${response.status} ${target.split("?")[0]}`);
    }
    return response;
  }

  const remote = new PouchDB(url, { auth: { username: name, password }, fetch: watchedFetch });
  function startSync() {
    // The default pause grows to ten minutes, and would skip most of a change.
    const started = local.sync(remote, { live: true, retry: true, back_off_function: () => 1000 });
    return started.on("error", (error) => (state.ended = String(error.status || error)));
  }
  let sync = startSync();

  setInterval(() => {
    if (isWriting) {
      const id = `${name}-${state.written.length}`;
      state.written.push(id);
      local.put({ _id: id });
    }
  }, interval);

  return async (line) => {
    if (line === "restart") {
      sync.cancel();
      sync = startSync();
    }
    const { rows } = await local.allDocs();
    return [name, { ...state, stored: rows.map((row) => row.id) }];
  };
}

// A browser only logs these, and PouchDB causes some when a connection breaks.
process.on("unhandledRejection", (error) => console.error(error));

const reporters = JSON.parse(process.argv[2]).map(start);
const input = readline.createInterface({ input: process.stdin });
input.on("close", () => process.exit());
input.on("line", async (line) => {
  isWriting = line === "write";
  const states = await Promise.all(reporters.map((report) => report(line)));
  console.log(JSON.stringify(Object.fromEntries(states)));
});
