const fs = require("fs");
const { promisify } = require("util");
const Loki = require("lokijs");

const FILE = "store.json";
const db = new Loki(FILE);
let items;

const functions = {
  put(key, value) {
    const item = items.findOne({ key });
    if (item) items.update(Object.assign(item, { value }));
    else items.insert({ key, value });
  },
  get: (key) => items.findOne({ key })?.value ?? null,
  delete(key) {
    const item = items.findOne({ key });
    if (item) items.remove(item);
  },
  scan: () => items.find().map((item) => [item.key, item.value]),
  // The library does not promise that a saved file survives a power loss, so the adapter syncs it.
  async sync() {
    await promisify(db.saveDatabase).call(db);
    for (const path of [FILE, "."]) {
      const descriptor = fs.openSync(path, "r");
      try {
        fs.fsyncSync(descriptor);
      } finally {
        fs.closeSync(descriptor);
      }
    }
  },
};

async function main() {
  if (fs.statSync(FILE, { throwIfNoEntry: false })) await promisify(db.loadDatabase).call(db, {});
  items = db.getCollection("items") ?? db.addCollection("items");
  for await (const line of require("readline").createInterface({ input: process.stdin })) {
    const op = JSON.parse(line);
    try {
      console.log(JSON.stringify({ type: "ok", value: await functions[op.f](op.key, op.value) }));
    } catch (error) {
      console.log(JSON.stringify({ type: "info", error: String(error) }));
    }
  }
  await functions.sync();
  db.close();
}

main();
