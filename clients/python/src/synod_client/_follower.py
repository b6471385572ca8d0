"""Follows a change feed through failures."""

from collections.abc import Awaitable, Callable, Iterator

from . import _http, _process, _query
from ._attempt import Deadline, Refused, Unavailable, is_behind
from ._http import Request, Stream
from ._session import Node, Session
from .errors import ConnectError, RequestError
from .feed import Event
from .txid import TxID

_POSITION_SECONDS = 10  # a node sends its position this often
_SILENCE_SECONDS = 30
_REOPEN_SECONDS = 0.2

_Item = tuple[TxID, bytes | None]  # one without data is only a position


class _Parser:
    """Reads complete server-sent events."""

    def __init__(self) -> None:
        self._pending = bytearray()
        self._tx: TxID | None = None
        self._data: bytearray | None = None

    def add(self, chunk: bytes) -> Iterator[_Item]:
        self._pending += chunk
        if len(self._pending) + len(self._data or b"") > _http.BODY_MAX:
            raise ConnectError(f"an event has more than {_http.BODY_MAX} bytes", "too_large")
        if b"\n" not in chunk:
            return
        *lines, self._pending = self._pending.split(b"\n")
        for line in (line.removesuffix(b"\r") for line in lines):
            name, _, value = line.partition(b":")
            value = value.removeprefix(b" ")
            if name == b"id":
                try:
                    self._tx = TxID.parse(value.decode())
                except ValueError as error:
                    raise ConnectError(f"the feed is malformed: {error}", "malformed") from None
            elif name == b"data":
                self._data = value if self._data is None else self._data + b"\n" + value
            elif not line:
                if self._tx:
                    yield self._tx, None if self._data is None else bytes(self._data)
                self._tx, self._data = None, None


class _Connection:
    def __init__(self, node: Node, stream: Stream) -> None:
        self.node, self.stream, self.process = node, stream, _process.current()
        self._parser = _Parser()
        self._items: Iterator[_Item] = iter(())

    async def next(self) -> _Item:
        if self.process != _process.current():
            raise Unavailable("the feed's connection is the parent process's", routine=True)
        while (item := next(self._items, None)) is None:
            with self.node.connections.warn_if_silent(self.node.url, _POSITION_SECONDS):
                chunk = await self.stream.receive()
            if chunk is None:
                raise Unavailable("the feed has ended", routine=True)
            self._items = self._parser.add(chunk)
        return item


class Follower:
    def __init__(
        self,
        session: Session,
        path: str,
        since: TxID | str | None,
        credentials: Callable[[], Awaitable[dict[str, str]]],
        timeout: float,
        on_position: Callable[[TxID], object] | None,
    ) -> None:
        self._on_position = on_position
        self._session, self._path, self._credentials, self._timeout = session, path, credentials, timeout
        self._from_start = since == "start"
        self._since = None if since is None or self._from_start else TxID.parse(since)
        self._connection: _Connection | None = None
        self._event: Event | None = None

    async def wait(self) -> None:
        """Waits for an event. It stays here until `take`, so a cancellation at the last moment does not lose it."""
        while self._event is None:
            tx, data = await self._next_item()
            self._session.refuse_if_ended()
            self._session.saw(tx)
            if self._since is None or tx.seqno > self._since.seqno:
                self._since = tx
                if data is not None:
                    self._event = Event(tx, data)
                elif self._on_position:
                    self._on_position(tx)

    def take(self) -> Event:
        event, self._event = self._event, None
        assert event is not None  # wait has returned
        return event

    async def close(self) -> None:
        connection, self._connection = self._connection, None
        if connection:
            await connection.stream.close()

    async def _next_item(self) -> _Item:
        while True:
            if self._connection is None:
                self._connection = await self._session.run(Deadline(self._timeout), self._open)
            try:
                return await self._connection.next()
            except Unavailable as error:
                self._session.refuse_if_ended()
                self._session.log.failed(self._connection.node.url, error.cause, error.routine)
            await self.close()
            await self._session.runtime.pause(_REOPEN_SECONDS)

    async def _open(self, node: Node) -> _Connection:
        path, headers = self._path, {"accept": "text/event-stream", **await self._credentials()}
        if self._since:
            headers["last-event-id"] = str(self._since)
        elif self._from_start:
            path = _query.target(_query.without(path, "since"), {"since": "start"})
        await self._session.reconnected(node)
        request = Request("GET", node.url.join(path), node.deadline, headers, silence=_SILENCE_SECONDS)
        with node.connections.warn_if_silent(node.url):
            stream = await node.connections.open(request)
            if stream.status == 200 and stream.headers.get("content-type", "").startswith("text/event-stream"):
                return _Connection(node, stream)
            try:
                result = await stream.read(node.deadline)
            finally:
                await stream.close()
        if result.status == 200:
            raise ValueError(f"{request.url.path} is not a feed")
        if is_behind(result):
            raise Refused(result)
        raise RequestError(result)
