"""Celery for supervise.py, with the server as its broker and its result backend."""
import os
import sys

import celery

import job

app = celery.Celery("jobs", broker=os.environ["REDIS_URL"], backend=os.environ["REDIS_URL"])
app.conf.update(
    # Otherwise Celery acknowledges a job before it runs, and fetches others meanwhile.
    task_acks_late=True,
    worker_prefetch_multiplier=1,
    broker_transport_options={"visibility_timeout": 2, "unacked_mutex_expire": 2},
)
perform = app.task(job.perform, name="perform")

if sys.argv[1] == "work":
    os.environ["WORKER"] = str(os.getpid())
    app.worker_main(["worker", "--concurrency=1", f"--hostname={os.getpid()}"])
elif sys.argv[1] == "add":
    for number in range(job.JOBS):
        perform.apply_async([number], task_id=f"job-{number}")
else:
    # Workers do this too, but only every 100 s.
    with app.connection() as connection:
        connection.default_channel.qos.restore_visible()
    print(sum(perform.AsyncResult(f"job-{number}").result != number for number in range(job.JOBS)))
