const fs = require("fs");
const { JsonlDB } = require("@alcalzone/jsonl-db");

const FILE = "store.jsonl";
let db;

require("./serve")({
  async open() {
    // No other process uses the file, so a lock is that of a crashed one.
    fs.rmSync(`${FILE}.lock`, { recursive: true, force: true });
    db = new JsonlDB(FILE, { ignoreReadErrors: true }); // A crash may tear the last line.
    await db.open();
  },
  async write(pairs) {
    for (const [key, value] of pairs) {
      if (value === "-") db.delete(key);
      else db.set(key, value);
    }
  },
  read: async () => ["ok", ...[...db.entries()].flat()].join(" "),
  compact: () => db.compress(),
  // The library promises only that close() writes everything to the file, so the adapter syncs that.
  async close() {
    await db.close();
    for (const path of [FILE, "."]) {
      const descriptor = fs.openSync(path, "r");
      fs.fsyncSync(descriptor);
      fs.closeSync(descriptor);
    }
    return "saved";
  },
});
