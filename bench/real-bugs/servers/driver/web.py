"""Requests of HTTP, over one connection for each server."""
import http.client

from answers import TIMEOUT_SECONDS, Refused

idle: dict[tuple[str, int], http.client.HTTPConnection] = {}


def request(server: tuple[str, int], method: str, path: str, body: str = "", headers: dict[str, str] = {}) -> str:
    """Returns the body of a successful response. A request that fails drops its connection."""
    connection = idle.pop(server, None)
    if connection is None:
        connection = http.client.HTTPConnection(*server, timeout=TIMEOUT_SECONDS)
        try:
            connection.connect()
        except OSError as error:
            raise Refused(repr(error)) from error
    connection.request(method, path, body.encode(), headers)
    response = connection.getresponse()
    text = response.read().decode()
    idle[server] = connection
    if response.status >= http.HTTPStatus.MULTIPLE_CHOICES:
        raise OSError(f"status {response.status}: {text}")
    return text
