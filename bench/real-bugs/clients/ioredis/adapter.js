// The workload `queue` on a list, with one client. Every second dequeue is a blocking command.
const readline = require("readline");
const Redis = require("ioredis");

const BLOCK_SECONDS = 1;

let dequeues = 0;

async function perform(client, op) {
  if (op.f === "enqueue") {
    await client.lpush("queue", op.value);
    return null;
  }
  const element = dequeues++ % 2 ? (await client.brpop("queue", BLOCK_SECONDS))?.[1] : await client.rpop("queue");
  return element == null ? null : JSON.parse(element);
}

async function main() {
  let client;
  for await (const line of readline.createInterface({ input: process.stdin })) {
    const op = JSON.parse(line);
    // The client reconnects by itself, but repeats no command.
    client ??= new Redis({ host: op.node, autoResendUnfulfilledCommands: false, maxRetriesPerRequest: 0 })
      .on("error", (error) => console.error(String(error)));
    const answer = await perform(client, op).then(
      (value) => ({ type: "ok", value }),
      (error) => ({ type: "info", error: String(error) }),
    );
    console.log(JSON.stringify(answer));
  }
  client?.disconnect();
}

main();
