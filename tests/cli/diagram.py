"""Reads the data of a diagram without a browser."""
import base64
import json
import re
import struct

TYPES = {"u8": "B", "u32": "I", "f64": "d"}
NONE = 0xffffffff


class Page:
    """The data of a page, as its scripts read them."""

    def __init__(self, text):
        found = re.findall(r'<script id="run" type="text/plain">([A-Za-z0-9+/=]+)</script>', text)
        assert len(found) == 1, "one run a page"
        data = base64.b64decode(found[0], validate=True)
        size, = struct.unpack_from("<I", data)
        self.head = json.loads(data[4:4 + size])
        self.start = 4 + size
        self.data = data
        assert self.start % 8 == 0

    def __getitem__(self, name):
        array = self.head["arrays"][name]
        assert array["at"] % 8 == 0
        return struct.unpack_from(f"<{array['count']}{TYPES[array['type']]}", self.data, self.start + array["at"])

    def words(self, kind, name):
        return [self.head["words"][kind][number] for number in self[name]]

    def rows(self, table, *columns):
        return list(zip(*(self[f"{table}.{column}"] for column in columns)))
