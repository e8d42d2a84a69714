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

    def has_ended(self, job: Any, earlier: dict[str, str]) -> bool:
        """A job is compared only with the endings that were known before it was fetched."""
        number, status = job.args[0], rq.job.JobStatus(job.get_status(refresh=False)).value
        if job.id not in earlier:
            if status not in ("finished", "failed"):
                return False
            result = job.return_value()
            if result != (number if status == "finished" else None):
                sys.stderr.write(f"octo: violated wrong-result job {number} is {status}, with the result {result}\n")
            self.endings.setdefault(job.id, status)
        elif status != (ending := earlier[job.id]):
            sys.stderr.write(f"octo: violated changed-status job {number} was {ending}, and is {status}\n")
        return True

    def __call__(self, op: dict[str, Any]) -> object:
        if op["f"] == "add":
            self.queue.enqueue(jobs.identity, op["value"], result_ttl=-1)
            return None
        earlier = dict(self.endings)
        ids = {*self.queue.finished_job_registry.get_job_ids(), *self.queue.failed_job_registry.get_job_ids()}
        listed = [job for job in rq.job.Job.fetch_many(sorted(ids), self.queue.connection) if job]
        ends = self.readers.map(lambda job: self.has_ended(job, earlier), listed)
        return [job.args[0] for job, ended in zip(listed, ends) if ended]


operations.serve(Adapter)
