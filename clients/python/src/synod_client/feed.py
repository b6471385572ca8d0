"""Follows a change feed through failures."""

import json
from collections.abc import Callable, Generator, Iterator
from contextlib import ExitStack
from dataclasses import dataclass, field, replace
from typing import Any

import httpx

from . import _http, _process
from ._http import Deadline, Unavailable
from ._session import Node, Session
from .errors import ConnectError, RequestError
from .txid import TxID

_SILENCE_SECONDS = 30  # a node sends its position every ten seconds
_REOPEN_SECONDS = 0.2


@dataclass(frozen=True)
class Event:
    """The changes of one transaction. Save `id` as the checkpoint."""

    id: TxID
    data: bytes = field(repr=False)

    def json(self) -> Any:
        """Decodes the data."""
        return json.loads(self.data)


def follow(
    session: Session, path: str, since: TxID | None, from_start: bool, credentials: Callable[[], dict[str, str]], timeout: float
) -> Generator[Event, None, None]:
    def open_feed(node: Node) -> tuple[ExitStack, httpx.Response]:
        url, headers = node.url.join(path), {"accept": "text/event-stream", **credentials()}
        if since:
            headers["last-event-id"] = str(since)
        elif from_start:
            url = url.copy_set_param("since", "start")
        with ExitStack() as stack:
            # A forked child closes its copy of the response. In the shared pool, that could wait for another thread's lock.
            node = replace(node, connections=stack.enter_context(node.connections.separate()))
            session.reconnected(node)
            response = stack.enter_context(node.connections.stream("GET", url, headers, None, node.deadline, _SILENCE_SECONDS))
            if response.status_code == 200 and response.headers.get("content-type", "").startswith("text/event-stream"):
                return stack.pop_all(), response
            result = _http.read(response, node.deadline)
        if result.status == 200:
            raise ValueError(f"{path} is not a feed")
        if _http.is_behind(result):
            raise Unavailable(_http.describe(result))
        raise RequestError(result)

    while True:
        process = _process.current()
        stack, response = session.run(Deadline(timeout), open_feed)
        try:
            with stack:
                for tx, data in _events(response.iter_raw()):
                    session.refuse_if_ended()
                    session.saw(tx)
                    if since is None or tx.seqno > since.seqno:
                        since = tx
                        if data is not None:
                            yield Event(tx, data)
                    if process != _process.current():
                        break  # the connection is the parent's: resume on a new one
        except Unavailable:
            pass
        session.pause(_REOPEN_SECONDS)


def _events(chunks: Iterator[bytes]) -> Iterator[tuple[TxID, bytes | None]]:
    """Reads complete server-sent events. One without data is only a position."""
    pending, tx = bytearray(), None
    data: bytearray | None = None
    for chunk in chunks:
        pending += chunk
        if len(pending) + len(data or b"") > _http.BODY_MAX:
            raise ConnectError(f"an event has more than {_http.BODY_MAX} bytes", "too_large")
        if b"\n" not in chunk:
            continue
        *lines, pending = pending.split(b"\n")
        for line in (line.removesuffix(b"\r") for line in lines):
            name, _, value = line.partition(b":")
            value = value.removeprefix(b" ")
            if name == b"id":
                try:
                    tx = TxID.parse(value.decode())
                except ValueError as error:
                    raise ConnectError(f"the feed is malformed: {error}", "malformed") from None
            elif name == b"data":
                data = value if data is None else data + b"\n" + value
            elif not line:
                if tx:
                    yield tx, None if data is None else bytes(data)
                tx, data = None, None
