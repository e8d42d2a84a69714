const { promisify } = require("util");
const Datastore = require("nedb");

const call = (object, method, ...rest) => promisify(object[method]).call(object, ...rest);
// A crash may tear the last line, which is more than the default 10% of a small file.
const db = new Datastore({ filename: "store.db", corruptAlertThreshold: 1 });

const functions = {
  async put(_id, value) {
    if (await call(db, "findOne", { _id })) await call(db, "update", { _id }, { $set: { value } }, {});
    else await call(db, "insert", { _id, value });
  },
  delete: async (_id) => void (await call(db, "remove", { _id }, {})),
  scan: async () => (await call(db, "find", {})).map((item) => [item._id, item.value]),
  // Only the rewrite of the file is documented as crash-safe. compactDatafile() queues this call, without a callback.
  sync: async () => void (await call(db.persistence, "persistCachedDatabase")),
};

call(db, "loadDatabase").then(async () => {
  for await (const line of require("readline").createInterface({ input: process.stdin })) {
    const op = JSON.parse(line);
    console.log(JSON.stringify(await functions[op.f](op.key, op.value).then(
      (value) => ({ type: "ok", value }), (error) => ({ type: "info", error: String(error) }))));
  }
});
