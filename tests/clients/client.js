// The client of test_failover.py for ioredis and node-redis. The first argument selects one of them.
const assert = require("assert");
const fs = require("fs");
const { setTimeout: sleep } = require("timers/promises");

const [library, certificate, password, ...ports] = process.argv.slice(2);
const nodes = ports.map((port) => ({ host: "127.0.0.1", port: Number(port) }));
const ca = fs.readFileSync(certificate);
const report = (error) => console.error(String(error));

// Each of these returns send(words) and transact(between), which resolves to false after an abort.
async function ioredis() {
  const Redis = require("ioredis");
  const client = new Redis({
    sentinels: nodes, name: "mymaster", password, sentinelPassword: password,
    tls: { ca }, sentinelTLS: { ca }, enableTLSForSentinelMode: true,
    // By default, a transaction would be sent on a new connection, without its WATCH.
    autoResendUnfulfilledCommands: false, enableOfflineQueue: false, commandTimeout: 5000,
  }).on("error", report);
  return {
    send: (words) => client.call(...words),
    async transact(between) {
      await client.watch("watched");
      const value = Number(await client.get("watched"));
      if (between) await client.incrby("watched", 0);
      return await client.multi().set("watched", value + 1).incr("transactions").exec() !== null;
    },
  };
}

async function nodeRedis() {
  const { createSentinel, WatchError } = require("redis");
  const options = { password, socket: { tls: true, ca } };
  const sentinel = await createSentinel({
    name: "mymaster", sentinelRootNodes: nodes, nodeClientOptions: options, sentinelClientOptions: options,
    maxCommandRediscovers: 0, // As in ioredis, a transaction would otherwise be sent again without its WATCH.
  }).on("error", report).connect();
  return {
    send: (words) => sentinel.sendCommand(false, words),
    transact: (between) => sentinel.use(async (client) => {
      await client.watch("watched");
      const value = Number(await client.get("watched"));
      if (between) await client.incrBy("watched", 0);
      try {
        await client.multi().set("watched", value + 1).incr("transactions").exec();
        return true;
      } catch (error) {
        if (error instanceof WatchError) return false;
        throw error;
      }
    }),
  };
}

async function retry(action) {
  for (;;) {
    try {
      return await action();
    } catch (error) {
      report(error);
      await sleep(50);
    }
  }
}

async function main() {
  const { send, transact } = await (library === "ioredis" ? ioredis() : nodeRedis());
  let [running, calls, commits] = [true, 0, 0];
  process.stdin.on("end", () => { running = false; }).resume();
  assert.strictEqual(await retry(() => transact(true)), false);
  const session = await retry(() => send(["SESSION"]));
  while (running) {
    calls++;
    assert.strictEqual(await retry(() => send(["ONCE", session, String(calls), "INCR", "calls"])), calls);
    commits += await retry(() => transact(false));
    await sleep(10);
  }
  process.stdout.write(`${calls} ${commits}\n`, () => process.exit(0));
}

main();
