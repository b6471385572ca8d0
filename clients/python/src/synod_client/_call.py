"""One call: its attempts until it is committed, and then its receipt."""

import secrets
from collections.abc import Awaitable, Callable
from dataclasses import dataclass, field, replace

from . import _proof, _query
from ._attempt import Deadline, Refused, Unavailable, Unproven, code_of, is_behind
from ._http import TRANSACTION_ID, Request
from ._session import Node, Session
from .errors import CommitError, ConnectError, Error, IdentityError, ReceiptError, ReceiptUnavailableError, RequestError
from .receipts import Receipt
from .result import Result

_READING_METHODS = ("GET", "HEAD", "OPTIONS")


@dataclass
class Call:
    session: Session
    method: str
    path: str
    headers: dict[str, str]
    credentials: Callable[[], Awaitable[dict[str, str]]]
    deadline: Deadline
    is_write: bool = False
    body: bytes | None = None
    claims_digest: bytes | None = None
    users_key: str | None = None

    may_have_run: bool = False
    first_size: int = 0  # of the newest root, at the first attempt that may have run
    _since: int = 0  # the same at the last attempt
    _random_key: str = field(default_factory=lambda: secrets.token_hex(16))

    @property
    def _key(self) -> str:
        """A read has one too, because even a GET can write."""
        return self.users_key or self._random_key

    async def run(self) -> Result:
        try:
            return await self.session.in_turn(self.deadline, self._run)
        except Error as error:
            if not self.is_write:
                raise
            if self.may_have_run and _may_pass(error):
                error = CommitError(f"the outcome is unknown: {error}. Repeat the call with resume= this error", error.kind)
            error.idempotency_key = self._key
            error.first_size = self.first_size if self.may_have_run else None
            raise error from None

    async def _run(self) -> Result:
        result = await self.session.run(self.deadline, self._attempt)
        if _is_committed_write(result):
            self.may_have_run = True
            result = replace(result, receipt=await self._receipt(result))
        if result.status >= 400:
            raise RequestError(result)
        if self.claims_digest is not None and not result.wrote:
            raise ReceiptError("claims were expected, but the request wrote nothing", "claims")
        return result

    async def _attempt(self, node: Node) -> Result:
        credentials = await self.credentials()
        if self.method not in ("GET", "HEAD"):
            await self.session.check_release(node)
        self._since = self.session.history.size
        if not self.may_have_run:
            self.first_size = self._since
        headers = {
            **self.headers,
            **credentials,
            "x-synod-wait": "committed",
            "x-synod-since": str(self._since),
            "idempotency-key": self._key,
            # The first attempt too: a host could hold it back until the service has forgotten the key.
            "x-synod-retry": str(self.first_size),
        }
        request = Request(
            self.method,
            _query.url_at(node.url, self.path),
            node.deadline,
            headers,
            self.body,
            connected=lambda: self.session.reconnected(node),
            prober=None if _query.is_built_in(self.path) else node.prober,
        )
        try:
            result = await node.connections.send(request)
            self.session.saw(result.transaction_id)
            self._require_final(result)
        except Unavailable as error:
            self.may_have_run |= error.sent
            raise
        return result

    def _require_final(self, result: Result) -> None:
        """Returns if the response tells the call's outcome. Raises Unavailable if another attempt can tell it."""
        status, wrote = result.headers.get("x-synod-status"), _may_have_written(result)
        if result.transaction_id is None and result.headers.get(TRANSACTION_ID):
            self.may_have_run = True
            raise ReceiptError("the transaction ID of the response is malformed", "malformed")
        if _is_committed_write(result):
            return
        if status and status != "Committed":
            raise Unavailable(f"transaction {result.transaction_id} is {status[:20]!r}", sent=wrote and status != "Invalid")
        if result.status in (202, 503) and result.headers.get("retry-after"):
            raise Refused(result)  # the request had no effect
        if result.status >= 400:
            self._require_final_refusal(result)
        elif not status and (result.transaction_id or (wrote and self.method not in _READING_METHODS)):
            self.may_have_run = True
            raise ReceiptError("the service does not say whether the transaction is committed", "malformed")

    def _require_final_refusal(self, result: Result) -> None:
        code, message = result.error()
        wrote = _may_have_written(result)
        is_handlers_502 = result.status == 502 and not wrote
        if is_behind(result) and not is_handlers_502:
            raise Refused(result, sent=wrote)
        expired = code == "IdempotencyKeyExpired"
        if expired and not self.may_have_run:
            raise Refused(result)  # our root is too old, and the sync before the next attempt renews it
        if expired or (self.is_write and self.may_have_run and _is_before_handler(result)):
            raise CommitError(f"the outcome of an earlier attempt is unknown: {result.status} {code}: {message[:200]}", code)

    async def _receipt(self, result: Result) -> Receipt:
        async def prove(node: Node) -> Receipt:
            return await _proof.of_write(self.session.history, node, result, self.claims_digest, self._since)

        tx = result.transaction_id
        try:
            receipt = await self.session.run(self.deadline, prove)
        except Error as error:
            if not _may_pass(error):
                raise
            raise ReceiptUnavailableError(
                f"the service reports the commit of {tx}, but has not proven it: {error}", "unavailable"
            ) from None
        assert tx is not None  # it has a receipt
        # Any old transaction has a true receipt. Only a replay can be older than its attempt, and only with a user's key than the call.
        if (not result.replayed and tx.seqno <= self._since) or (self.users_key is None and tx.seqno <= self.first_size):
            raise ReceiptError(f"transaction {tx} was committed before the request was sent", "transaction")
        return receipt


def _may_have_written(result: Result) -> bool:
    return result.headers.get("x-synod-wrote") != "nothing"


def _is_committed_write(result: Result) -> bool:
    return result.headers.get("x-synod-status") == "Committed" and _may_have_written(result)


def _is_before_handler(result: Result) -> bool:
    """Whether a node has refused a request without finding that its key is new. That says nothing about an earlier attempt."""
    return (
        not result.headers.get("x-synod-status")
        or result.transaction_id is None
        or result.status in (401, 429)
        or code_of(result) in ("IdempotencyKeyReused", "IdempotencyKeyTooShort")
    )


def _may_pass(error: Error) -> bool:
    """Whether the same call can succeed later, without a step by the user."""
    return isinstance(error, ConnectError) or (isinstance(error, IdentityError) and error.kind in Unproven.KINDS)
