"""Lends each request a channel of its own.

httpx's shared pool needs time in the square of its connections, and closes each idle one while many others are busy.
Here a request that fails or is cancelled also takes its channel with it, so no half-read response can reach another call.
"""

import ssl

from ._process import PerProcess
from ._runtime import Channel, Runtime
from .errors import ConnectError

_IDLE_MAX = 100


class Pool:
    def __init__(self, runtime: Runtime, context: ssl.SSLContext) -> None:
        # A child keeps the context, because it may no longer be allowed to read the user's key.
        self._runtime, self._context = runtime, context
        self._open = PerProcess(set[Channel])
        self._idle = PerProcess(list[Channel])
        self._closed = False

    def refuse_if_closed(self) -> None:
        if self._closed:
            raise ConnectError("the client is closed", "closed")

    def take(self) -> Channel:
        self.refuse_if_closed()
        try:
            return self._idle.get().pop()
        except IndexError:
            channel = self._runtime.channel(self._context)
        self._open.get().add(channel)
        return channel

    async def give_back(self, channel: Channel, reusable: bool) -> None:
        if channel not in self._open.get():  # it is the parent process's
            return
        if reusable and not self._closed and len(self._idle.get()) < _IDLE_MAX:
            self._idle.get().append(channel)
            return
        self._open.get().discard(channel)
        await channel.close()

    async def close(self) -> None:
        self._closed = True
        for channel in list(self._open.get()):
            await channel.close()
