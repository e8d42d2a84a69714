// The workload `set`, with one client that has its default settings. It sends unanswered commands again when it has
// reconnected, so they have to be idempotent. A single command takes no time limit.
const readline = require("readline");
const Redis = require("ioredis");

const perform = async (client, op) =>
  op.f === "add" ? void (await client.sadd("set", op.value)) : (await client.smembers("set")).map(Number);

async function main() {
  let client;
  for await (const line of readline.createInterface({ input: process.stdin })) {
    const op = JSON.parse(line);
    client ??= new Redis({ host: op.node }).on("error", (error) => console.error(String(error)));
    perform(client, op)
      .then(
        (value) => ({ type: "ok", value }),
        (error) => ({ type: "info", error: String(error) }),
      )
      .then((answer) => console.log(JSON.stringify({ id: op.id, ...answer })));
  }
  client?.disconnect();
}

main();
