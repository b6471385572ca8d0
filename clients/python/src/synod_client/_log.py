"""Tells the user why a call is waiting. No path, query, header, body or message of an application may get here."""

import logging
import time

import httpx

# It has no NullHandler, so Python prints its warnings even if the program has not configured logging.
_logger = logging.getLogger("synod_client")

_REPEAT_SECONDS = 5.0


class OutageLog:
    """Limits the warnings of one client, however many of its calls fail."""

    def __init__(self) -> None:
        self._quiet_until = 0.0
        self._warned = False
        self._told: set[str] = set()

    def once(self, warning: str) -> None:
        """Passes on a warning of the trust check, which repeats it every ten minutes."""
        if warning not in self._told:
            self._told.add(warning)
            _logger.warning("%s", warning)

    def failed(self, node: httpx.URL, cause: str, routine: bool = False) -> None:
        level = logging.DEBUG
        now = time.monotonic()
        if not routine and now >= self._quiet_until:
            self._quiet_until = now + _REPEAT_SECONDS
            self._warned = True
            level = logging.WARNING
        _logger.log(level, "the Synod node %s has not served a request: %s", node.netloc.decode(), cause)

    def served(self, node: httpx.URL) -> None:
        if self._warned:
            self._warned = False
            _logger.info("the Synod node %s serves requests", node.netloc.decode())


class PrivateURL(httpx.URL):
    """A URL whose text names only the node, because httpx logs the URL of each request."""

    def __str__(self) -> str:
        return f"{self.scheme}://{self.netloc.decode()}"

    __repr__ = __str__

    def join(self, url: httpx.URL | str) -> httpx.URL:
        return httpx.URL(self).join(url)
