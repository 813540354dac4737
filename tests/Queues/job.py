"""The job of RQ and Celery; see supervise.py."""
import os
import signal
from pathlib import Path

JOBS = int(os.environ["JOBS"])


def perform(number):
    records = Path(os.environ["RECORDS"])
    killed = records / f"killed.{number}"
    if number % int(os.environ["FATAL_EVERY"]) == 0 and not killed.exists():
        killed.touch()
        # The worker leads the session. RQ gives the process that it forks for a job a session of its own.
        os.killpg(int(os.environ["WORKER"]), signal.SIGKILL)
        os.kill(os.getpid(), signal.SIGKILL)
    (records / f"done.{number}").touch()
    return number
