// node-redis with its default settings.
const fs = require("fs");
const readline = require("readline");
const { createClient } = require("redis");

const [host, port] = process.argv.slice(2);

function run(client, operation, words) {
  switch (operation) {
    case "incr":
      return client.incr(words[0]);
    case "set":
      return client.set(words[0], words[1]);
    case "pop":
      return client.rPop(words[0]);
    case "wait":
      return client.brPop(words[0], 1).then((job) => job?.element);
    case "multi":
      return client.multi().incr(words[0]).incr(words[1]).exec();
    default:
      return client.eval(fs.readFileSync(words[0], "utf8"), { keys: [words[1]], arguments: [words[2]] });
  }
}

async function main() {
  const client = createClient({ socket: { host, port: Number(port) } });
  client.on("error", () => {}); // it connects again by itself
  await client.connect();
  for await (const line of readline.createInterface({ input: process.stdin })) {
    const [operation, ...words] = line.split(" ");
    try {
      console.log("ok", [await run(client, operation, words)].flat().join(" "));
    } catch (error) {
      console.log("error", error.message);
    }
  }
  await client.quit();
}

main();
