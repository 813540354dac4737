"""RQ for supervise.py."""
import os
import sys
import time

import redis
import rq

import job

queue = rq.Queue(connection=redis.Redis.from_url(os.environ["REDIS_URL"]))
if sys.argv[1] == "work":
    os.environ["WORKER"] = str(os.getpid())
    rq.Worker([queue], connection=queue.connection).work()
elif sys.argv[1] == "add":
    for number in range(job.JOBS):
        queue.enqueue(job.perform, number)
else:
    # RQ moves a dead worker's job to the failed ones when its heartbeat expires, and an operator requeues it from
    # there. This does not wait for the expiry, so a job may run twice.
    if queue.count == 0:
        queue.started_job_registry.cleanup(time.time() + 3600)
    for failed in queue.failed_job_registry.get_job_ids():
        queue.failed_job_registry.requeue(failed)
    print(job.JOBS - queue.finished_job_registry.count)
