// The workload `set` on BullMQ: `add` adds a job to a Queue, and the job adds its number to a set in Redis.
// With the argument `worker`, the program is a Worker that processes those jobs.
const readline = require("readline");
const { Queue, Worker } = require("bullmq");
const Redis = require("ioredis");

// By default, a job is given up after one error, or after its second stall.
const ATTEMPTS = 100;

const log = (error) => console.error(String(error));
const connection = { host: process.env.OCTO_HOSTS_REDIS, port: 6379 };
const store = new Redis(connection).on("error", log);

function work() {
  const options = { connection, lockDuration: 5000, stalledInterval: 5000, maxStalledCount: ATTEMPTS };
  new Worker("numbers", (job) => store.sadd("set", job.data.number), options).on("error", log);
}

const perform = async (queue, op) =>
  op.f === "add"
    ? void (await queue.add("add", { number: op.value }, { attempts: ATTEMPTS }))
    : (await store.smembers("set")).map(Number);

async function serve() {
  const queue = new Queue("numbers", { connection }).on("error", log);
  for await (const line of readline.createInterface({ input: process.stdin })) {
    const op = JSON.parse(line);
    perform(queue, op)
      .then(
        (value) => ({ type: "ok", value }),
        (error) => ({ type: "info", error: String(error) }),
      )
      .then((answer) => console.log(JSON.stringify({ id: op.id, ...answer })));
  }
  store.disconnect();
  await queue.close();
}

if (process.argv[2] === "worker") {
  work();
} else {
  serve();
}
