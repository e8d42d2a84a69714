const util = require("util");
const { promisify } = util;
Object.assign(util, { isDate: util.types.isDate, isRegExp: util.types.isRegExp }); // NeDB needs them, and Node.js 23 has removed them.
const Datastore = require("nedb");

const call = (object, method, ...rest) => promisify(object[method]).call(object, ...rest);
// A crash may tear the last line, which is more than the default 10% of a small file.
const db = new Datastore({ filename: "store.db", corruptAlertThreshold: 1 });

// The datastore has a queue for concurrent calls.
const functions = {
  put: async (_id, value) => void (await call(db, "update", { _id }, { _id, value }, { upsert: true })),
  delete: async (_id) => void (await call(db, "remove", { _id }, {})),
  scan: async () => (await call(db, "find", {})).map((item) => [item._id, item.value]),
  // Only the rewrite of the file is documented as crash-safe. compactDatafile() queues this call, without a callback.
  sync: promisify((_key, _value, done) =>
    db.executor.push({ this: db.persistence, fn: db.persistence.persistCachedDatabase, arguments: [done] })),
};

call(db, "loadDatabase").then(async () => {
  for await (const line of require("readline").createInterface({ input: process.stdin })) {
    const { id, f, key, value } = JSON.parse(line);
    functions[f](key, value)
      .then((value) => ({ id, type: "ok", value }), (error) => ({ id, type: "info", error: String(error) }))
      .then((answer) => console.log(JSON.stringify(answer)));
  }
});
