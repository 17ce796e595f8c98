// ioredis, set to read from a replica that it finds by Sentinel.
const fs = require("fs");
const readline = require("readline");
const Redis = require("ioredis");

const env = process.env;
const tls = env.TEST_CA && { ca: fs.readFileSync(env.TEST_CA) };

async function main() {
  const client = new Redis({
    sentinels: env.TEST_SENTINELS.split(",").map((address) => ({ host: address.split(":")[0], port: Number(address.split(":")[1]) })),
    name: "mymaster",
    role: "slave",
    username: env.TEST_USER,
    password: env.TEST_PASSWORD,
    sentinelPassword: env.TEST_SENTINEL_PASSWORD,
    protocol: env.TEST_PASSWORD && !env.TEST_SENTINEL_PASSWORD ? 2 : 3, // at a standalone port, HELLO needs a login
    tls,
    sentinelTLS: tls,
    enableTLSForSentinelMode: Boolean(tls),
  });
  client.on("error", () => {}); // it connects again by itself
  for await (const line of readline.createInterface({ input: process.stdin })) {
    try {
      console.log("ok", await client.get(line.split(" ")[1]), (await client.role())[0]);
    } catch (error) {
      console.log("error", error.message);
    }
  }
  client.disconnect();
}

main();
