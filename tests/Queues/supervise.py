"""Kills the workers of a job queue, idle ones and busy ones, and checks that no job is lost.

usage: supervise.py PORT DIRECTORY QUEUE

Each queue has a program with the commands "work", "add" and "settle". The last does what the queue leaves to its
operator, and prints how many jobs the queue holds that are not complete. A job records itself in a file, not in the
server. A fatal job kills its worker the first time that it runs, so every run has the same kills.
"""
import contextlib
import os
import signal
import subprocess
import sys
import time
from pathlib import Path

import redis

JOBS, FATAL_EVERY, WORKERS, PATIENCE_S = 200, 40, 2, 300
HERE = Path(__file__).resolve().parent
PROGRAMS = {
    "rq": [sys.executable, HERE / "rq_jobs.py"],
    "bull": ["node", HERE / "bull_jobs.js"],
    "celery": [sys.executable, HERE / "celery_jobs.py"],
    "sidekiq": ["ruby", HERE / "sidekiq_jobs.rb"],
}


class Trial:
    def __init__(self, name, port, directory):
        self.name, self.records, self.workers = name, directory / name, []
        self.server = redis.Redis("127.0.0.1", port)
        self.log = directory / f"{name}.log"
        self.environment = dict(os.environ, REDIS_URL=f"redis://127.0.0.1:{port}/0", RECORDS=str(self.records),
                                JOBS=str(JOBS), FATAL_EVERY=str(FATAL_EVERY))

    def ask(self, command):
        with self.log.open("a") as log:
            return subprocess.run([*PROGRAMS[self.name], command], env=self.environment, stdout=subprocess.PIPE,
                                  stderr=log, check=True, timeout=PATIENCE_S, text=True).stdout

    def replace_workers(self):
        self.workers = [worker for worker in self.workers if worker.poll() is None]
        with self.log.open("a") as log:
            while len(self.workers) < WORKERS:
                self.workers.append(subprocess.Popen([*PROGRAMS[self.name], "work"], env=self.environment, stdout=log,
                                                     stderr=log, start_new_session=True))

    def kill_workers(self):
        for worker in self.workers:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(worker.pid, signal.SIGKILL)
            worker.wait()
        self.workers = []

    def recorded(self, kind):
        return {int(path.suffix[1:]) for path in self.records.glob(f"{kind}.*")}

    def missing(self):
        return set(range(JOBS)) - self.recorded("done")

    def wait(self, what, condition):
        deadline = time.monotonic() + PATIENCE_S
        while not condition():
            if time.monotonic() > deadline:
                raise TimeoutError(f"not within {PATIENCE_S} s: {what}; missing jobs: {sorted(self.missing())}")
            self.replace_workers()
            time.sleep(0.1)

    def run(self):
        self.records.mkdir()
        # A worker that is killed while it blocks must not be handed a job.
        self.wait("the workers block", lambda: self.server.info("clients")["blocked_clients"] >= WORKERS)
        self.kill_workers()
        self.ask("add")
        self.wait("every job has run", lambda: self.missing() <= self.recorded("killed"))
        self.wait("every job is complete", lambda: int(self.ask("settle")) == 0 and not self.missing())
        kills = len(self.recorded("killed"))
        if kills != JOBS // FATAL_EVERY:
            raise AssertionError(f"{kills} jobs killed their worker, not {JOBS // FATAL_EVERY}")
        return f"{JOBS} of {JOBS} jobs done; {WORKERS} idle and {kills} busy workers killed"


def main(port, directory, name):
    trial = Trial(name, int(port), Path(directory))
    try:
        print(f"{name}: {trial.run()}")
        return 0
    except (TimeoutError, AssertionError, subprocess.SubprocessError) as failure:
        print(f"{name} FAILED: {failure}", *trial.log.read_text().splitlines()[-30:], sep="\n")
        return 1
    finally:
        trial.kill_workers()


if __name__ == "__main__":
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    sys.exit(main(*sys.argv[1:]))
