// Bull for supervise.py. Its workers find the jobs of dead ones by their expired locks.
const fs = require("node:fs");
const Queue = require("bull");

const { REDIS_URL, RECORDS, JOBS, FATAL_EVERY } = process.env;
const settings = { lockDuration: 2000, stalledInterval: 1000, maxStalledCount: 100 };
const queue = new Queue("jobs", REDIS_URL, { settings });
queue.on("error", console.error);

async function perform({ data: { number } }) {
    const killed = `${RECORDS}/killed.${number}`;
    if (number % FATAL_EVERY === 0 && !fs.existsSync(killed)) {
        fs.writeFileSync(killed, "");
        process.kill(process.pid, "SIGKILL");
    }
    fs.writeFileSync(`${RECORDS}/done.${number}`, "");
}

async function main(command) {
    if (command === "work") return queue.process(perform);
    if (command === "add") {
        // Delays and priorities have scripts of their own.
        const options = [{}, { delay: 500 }, { priority: 2 }];
        for (let number = 0; number < JOBS; number++) await queue.add({ number }, options[number % options.length]);
    } else {
        console.log(String(JOBS - (await queue.getCompletedCount())));
    }
    await queue.close();
}

main(process.argv[2]);
