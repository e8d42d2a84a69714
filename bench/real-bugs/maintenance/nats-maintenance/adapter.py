"""Publishes and reads the messages of the stream."""
import stream
from answers import Operation, Refused, serve
from protocol import ApiError, Connection

connections: dict[str, Connection] = {}


def read(server: Connection) -> list[int]:
    """A message that the maintenance removes still counts as an element, but must not be in the stream afterwards."""
    removed = stream.removals("done")
    elements = list(stream.consume(server).values())
    if returned := removed.intersection(elements):
        stream.violated("removal", f"the stream has elements that were removed: {sorted(returned)}")
    return elements + sorted(stream.removals("begun").difference(elements))


def perform(server: Connection, function: str, element: int) -> list[int] | None:
    if function == "read":
        return read(server)
    try:
        server.request(f"set.{element}", stream.body(element))
    except ApiError as error:
        if "maximum bytes exceeded" not in str(error):
            raise
        stream.purge(server)  # Without this, a full stream would stay full after the last action.
        raise Refused("the stream was full") from error
    return None


def answer(op: Operation) -> list[int] | None:
    connection = connections.pop(op["node"], None) or Connection(op["node"])
    result = perform(connection, op["f"], op["value"])
    connections[op["node"]] = connection  # A request that fails drops its connection.
    return result


serve(answer)
