// Answers the requests of driver.c with the asynchronous functions in `verbs`, which get the pairs of a write.
const reply = (text) => console.log(text.replaceAll("\n", " "));

module.exports = async (verbs) => {
  process.on("uncaughtException", (error) => {
    reply(`error uncaught: ${error.message}`);
    console.error(error);
    process.exit(1);
  });
  for await (const line of require("readline").createInterface({ input: process.stdin })) {
    const [verb, ...words] = line.split(" ");
    const pairs = words.flatMap((key, i) => (i % 2 ? [] : [[key, words[i + 1]]]));
    reply(await verbs[verb](pairs).then((answer) => answer ?? "ok", (error) => `error ${error.message ?? error}`));
  }
  process.exit(0);
};
