// The workload `set`, with one client that has its default settings. It sends unanswered commands again when it has
// reconnected, so they have to be idempotent.
const readline = require("readline");
const Redis = require("ioredis");

const perform = async (client, op) =>
  op.f === "add" ? void (await client.sadd("set", op.value)) : (await client.smembers("set")).map(Number);

async function main() {
  let client;
  for await (const line of readline.createInterface({ input: process.stdin })) {
    const op = JSON.parse(line);
    client ??= new Redis({ host: op.node }).on("error", (error) => console.error(String(error)));
    const answer = await perform(client, op).then(
      (value) => ({ type: "ok", value }),
      (error) => ({ type: "info", error: String(error) }),
    );
    console.log(JSON.stringify(answer));
  }
  client?.disconnect();
}

main();
