"""Stores a set of numbers as samples, through the HTTP API of VictoriaMetrics."""
import json
from http.client import HTTPConnection
from urllib.parse import urlencode

from answers import TIMEOUT_SECONDS, Refused

PORT = 8428
# The samples are a month old, so that the server accepts them after a step of its clock. They fill two partitions.
DECEMBER_2025_MS = 1_764_547_200_000
DAY_MS = 86_400_000


def has_own_series(number: int) -> bool:
    """The server deletes only whole series. So odd numbers have one each, and even ones share a few that stay."""
    return number % 2 == 1


def labels(number: int) -> dict[str, str]:
    return {"__name__": "element", "series": str(number) if has_own_series(number) else f"shared-{number % 8}"}


def timestamp(number: int) -> int:
    return DECEMBER_2025_MS + (number % 3 - 1) * DAY_MS + number


class Server:
    """One connection. It is never reopened, so all of its requests reach the same process."""

    def __init__(self, host: str, port: int = PORT, timeout: float = TIMEOUT_SECONDS) -> None:
        self.connection = HTTPConnection(host, port, timeout)
        self.connection.auto_open = 0
        try:
            self.connection.connect()
        except OSError as error:
            raise Refused(repr(error)) from error

    def close(self) -> None:
        self.connection.close()

    def request(self, path: str, query: dict[str, str] | None = None, body: bytes | None = None) -> bytes:
        self.connection.request("POST" if body else "GET", f"{path}?{urlencode(query or {})}", body)
        response = self.connection.getresponse()
        text = response.read()
        if response.status not in (200, 204):
            raise OSError(f"{path}: status {response.status}: {text[:300]!r}")
        return text

    def write(self, metric: dict[str, str], value: int, time_ms: int) -> None:
        line = {"metric": metric, "values": [value], "timestamps": [time_ms]}
        self.request("/api/v1/import", body=json.dumps(line).encode() + b"\n")

    def export(self, selector: str) -> list[bytes]:
        """Returns one line of JSON for each series."""
        return self.request("/api/v1/export", {"match[]": selector}).splitlines()

    def add(self, number: int) -> None:
        self.write(labels(number), number, timestamp(number))

    def remove(self, number: int) -> None:
        if not has_own_series(number):
            raise Refused("the number shares its series")
        self.request("/api/v1/admin/tsdb/delete_series", {"match[]": f'element{{series="{number}"}}'})

    def read(self) -> list[int]:
        numbers = []
        for series in map(json.loads, self.export("element")):
            for value, time_ms in zip(series["values"], series["timestamps"], strict=True):
                number = int(value)
                if (series["metric"], value, time_ms) != (labels(number), number, timestamp(number)):
                    print(f"octo: violated wrong-sample a sample was never imported; {value} at {time_ms} in",
                          series["metric"], flush=True)
                numbers.append(number)
        return numbers
