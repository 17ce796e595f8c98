// A Socket.IO server with the Redis adapter, and one client of it. The third argument is one of LIBRARIES.
const { once } = require("events");
const http = require("http");
const readline = require("readline");
const { createAdapter } = require("@socket.io/redis-adapter");
const Redis = require("ioredis");
const { Server } = require("socket.io");
const { io } = require("socket.io-client");

const [host, port, library] = process.argv.slice(2);
const address = { host, port: Number(port) };

const LIBRARIES = {
  "ioredis": () => new Redis({ ...address, lazyConnect: true }),
  "ioredis-cluster": () => new Redis.Cluster([address], { lazyConnect: true }),
};

async function connect() {
  const client = LIBRARIES[library]();
  client.on("error", () => {}); // it connects again by itself
  await client.connect();
  return client;
}

async function main() {
  const web = http.createServer();
  const server = new Server(web, { adapter: createAdapter(await connect(), await connect()), serveClient: false });
  await once(web.listen(0, "127.0.0.1"), "listening");

  const heard = [];
  const browser = io(`ws://127.0.0.1:${web.address().port}`, { transports: ["websocket"] });
  browser.on("text", (text) => heard.push(text));
  browser.on("survey", (answer) => answer("here"));
  await new Promise((resolve) => browser.once("connect", resolve));

  const operations = {
    send: (text) => server.emit("text", text),
    heard: () => heard.splice(0).join(" "),
    present: async () => (await server.fetchSockets()).length,
    survey: async () => (await server.timeout(5000).emitWithAck("survey")).length,
  };
  for await (const line of readline.createInterface({ input: process.stdin })) {
    const [operation, text] = line.split(" ");
    try {
      console.log(`ok ${await operations[operation](text)}`);
    } catch (error) {
      console.log("error", error.message);
    }
  }
  process.exit();
}

main();
