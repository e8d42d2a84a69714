const { promisify } = require("util");
const Datastore = require("nedb");

const call = (object, method, ...rest) => promisify(object[method]).call(object, ...rest);
let db;

require("./serve")({
  async open() {
    // A crash may tear the last line, which is more than the default 10% of a small file.
    db = new Datastore({ filename: "store.db", corruptAlertThreshold: 1 });
    await call(db, "loadDatabase");
  },
  async write(pairs) {
    for (const [_id, value] of pairs) {
      if (value === "-") await call(db, "remove", { _id }, {});
      else if (await call(db, "findOne", { _id })) await call(db, "update", { _id }, { $set: { value } }, {});
      else await call(db, "insert", { _id, value });
    }
  },
  read: async () => ["ok", ...(await call(db, "find", {})).flatMap((item) => [item._id, item.value])].join(" "),
  // Only the rewrite of the file is documented as crash-safe. compactDatafile() queues this call, without a callback.
  async compact() {
    await call(db.persistence, "persistCachedDatabase");
    return "saved";
  },
  async close() {},
});
