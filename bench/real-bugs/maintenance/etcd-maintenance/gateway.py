"""A client of etcd's JSON gateway."""
import base64
import http.client
import json
from typing import Any

from answers import TIMEOUT_SECONDS, Refused


def encoded(text: str) -> str:
    return base64.b64encode(text.encode()).decode()


class Connection:
    def __init__(self, host: str, timeout: float = TIMEOUT_SECONDS) -> None:
        self.http = http.client.HTTPConnection(host, 2379, timeout=timeout)
        try:
            self.http.connect()
        except OSError as error:
            raise Refused(repr(error)) from error

    def post(self, method: str, **arguments: object) -> bytes:
        self.http.request("POST", f"/v3/{method}", json.dumps(arguments).encode())
        response = self.http.getresponse()
        body = response.read()
        if response.status != http.HTTPStatus.OK:
            raise OSError(f"status {response.status}: {body!r}")
        return body

    def call(self, method: str, **arguments: object) -> Any:
        return json.loads(self.post(method, **arguments))

    def read(self) -> tuple[int, set[tuple[str, str]]]:
        """Returns the revision, and all keys with their values. The read is linearizable."""
        reply = self.call("kv/range", key=encoded("\0"), range_end=encoded("\0"))
        return int(reply["header"]["revision"]), {
            (base64.b64decode(pair["key"]).decode(), base64.b64decode(pair.get("value", "")).decode())
            for pair in reply.get("kvs", [])}
