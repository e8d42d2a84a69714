"""The job, which clients enqueue and workers import."""


def identity(number: int) -> int:
    return number
