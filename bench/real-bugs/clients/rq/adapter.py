"""The workload `set` on RQ: `add` enqueues a job that returns its number, and `read` lists the jobs that have ended.

RQ does not repeat the job of a dead worker, but reports it as failed. Such a job has ended too, and is not lost.
"""
import concurrent.futures
import sys
from typing import Any

import jobs
import operations  # type: ignore[import]
import redis  # type: ignore[import]
import rq  # type: ignore[import]

READERS = 8  # Each result takes a round trip of its own.


class Adapter:
    def __init__(self, node: str) -> None:
        self.queue = rq.Queue(connection=redis.Redis(node))
        self.readers = concurrent.futures.ThreadPoolExecutor(READERS)
        self.endings: dict[str, str] = {}  # the status with which each job was seen to end, by its ID

    def has_ended(self, job: Any) -> bool:
        number, status = job.args[0], rq.job.JobStatus(job.get_status(refresh=False)).value
        if job.id not in self.endings:
            if status not in ("finished", "failed"):
                return False
            result = job.return_value()
            if result != (number if status == "finished" else None):
                sys.stderr.write(f"octo: violated wrong-result job {number} is {status}, with the result {result}\n")
            self.endings[job.id] = status
        elif status != (ending := self.endings[job.id]):
            sys.stderr.write(f"octo: violated changed-status job {number} was {ending}, and is {status}\n")
        return True

    def __call__(self, op: dict[str, Any]) -> object:
        if op["f"] == "add":
            self.queue.enqueue(jobs.identity, op["value"], result_ttl=-1)
            return None
        ids = {*self.queue.finished_job_registry.get_job_ids(), *self.queue.failed_job_registry.get_job_ids()}
        listed = [job for job in rq.job.Job.fetch_many(sorted(ids), self.queue.connection) if job]
        return [job.args[0] for job, ended in zip(listed, self.readers.map(self.has_ended, listed)) if ended]


operations.serve(Adapter)
