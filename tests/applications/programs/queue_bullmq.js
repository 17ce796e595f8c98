// BullMQ. With the argument "work" it is a worker, with "results" it answers what QueueEvents has heard; else it pushes jobs.
const { once } = require("events");
const net = require("net");
const readline = require("readline");
const { Queue, QueueEvents, Worker } = require("bullmq");

const connection = { host: "127.0.0.1", port: Number(process.env.TEST_PORT) };
const tuned = (options) => (process.env.TEST_DEFAULTS ? {} : options);
const report = (error) => console.error(error.message); // it connects again by itself

async function run(job) {
  const desk = net.connect(process.env.TEST_DESK);
  desk.write(`${job.data.number}\n`);
  await once(desk, "data");
  desk.destroy();
  return job.data.number;
}

async function serve(answer) {
  for await (const line of readline.createInterface({ input: process.stdin })) {
    try {
      console.log("ok", await answer(Number(line.split(" ")[1])));
    } catch (error) {
      console.log("error", error.message);
    }
  }
  process.exit();
}

if (process.argv[2] === "work") {
  const options = tuned({ concurrency: 4, lockDuration: 5000, stalledInterval: 2000, maxStalledCount: 10 });
  new Worker("jobs", run, { connection, ...options }).on("error", report);
} else if (process.argv[2] === "results") {
  const results = [];
  new QueueEvents("jobs", { connection, lastEventId: "0" }).on("error", report).on("completed", (event) => results.push(event.returnvalue));
  serve(() => results.join(" "));
} else {
  // ioredis sends a command again when its connection breaks. With an id of its own, the job is still added once.
  const queue = new Queue("jobs", { connection }).on("error", report);
  serve(async (number) => (await queue.add("job", { number }, tuned({ jobId: `job-${number}` }))).id);
}
