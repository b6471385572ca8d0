"""The log says why a call waits, early, seldom, and without private data."""

import asyncio
import socket
import subprocess
import sys
import threading
from concurrent.futures import ThreadPoolExecutor
from unittest import mock

from liar import Response
from test_service import Case, first, lost, says

from synod_client import ConnectError, Token, _http, _log, _pool, _session, connect_async


class Logging(Case):
    def test_a_refused_connection_is_shown_without_configuration(self) -> None:
        self.liar.close()
        program = "import sys, synod_client; synod_client.connect(sys.argv[1], service_certificate=sys.argv[2].encode())"
        with subprocess.Popen([sys.executable, "-c", program, self.liar.url, self.liar.identity.pem], stderr=subprocess.PIPE) as child:
            assert child.stderr
            line = child.stderr.readline().decode()
            child.kill()
        self.assertRegex(line, f"{self.liar.server.server_port}.*Connection refused")
        with self.assertLogs("synod_client", "WARNING") as logs, self.assertRaises(ConnectError):
            asyncio.run(connect_async(self.liar.url, service_certificate=self.liar.identity.pem, timeout=2))
        self.assertIn("Connection refused", logs.output[0])

    def test_a_silent_host_is_logged_while_the_attempt_goes_on(self) -> None:
        async def connect_and_close(*urls: str) -> None:
            service = await connect_async(urls, service_certificate=self.liar.identity.pem)
            await service.close()

        logged = threading.Event()
        for connect in self.connect, lambda *urls: asyncio.run(connect_and_close(*urls)):
            logged.clear()
            with (
                mock.patch.object(_http, "_WARN_SECONDS", 0.05),
                mock.patch.object(_log._logger, "log", side_effect=lambda *_: logged.set()) as log,
                ThreadPoolExecutor(1) as pool,
            ):
                with socket.create_server(("127.0.0.1", 0)) as silent:
                    connecting = pool.submit(connect, f"https://127.0.0.1:{silent.getsockname()[1]}", self.liar.url)
                    logged.wait(60)
                connecting.result()
            self.assertEqual(log.call_args_list[0].args[-1], "no response for 0.05 s")

    def test_making_a_channel_does_not_count_as_the_nodes_silence(self) -> None:
        order = mock.Mock()
        with (
            mock.patch.object(_pool.Pool, "take", autospec=True, side_effect=_pool.Pool.take) as take,
            mock.patch.object(_http.Connections, "warn_if_silent") as alarm,
        ):
            order.attach_mock(take, "take")
            order.attach_mock(alarm, "alarm")
            self.connect()
        self.assertEqual([call[0] for call in order.mock_calls[:2]], ["take", "alarm"])

    def test_a_quick_retry_gets_no_warning(self) -> None:
        service = self.connect()
        self.liar.lies["/app/write"] = first(lost)
        with mock.patch.object(_session, "_QUIET_SECONDS", 30), self.assertNoLogs("synod_client", "WARNING"):
            self.assertTrue(service.write("/app/write").replayed)

    def test_no_flood_and_nothing_private(self) -> None:
        service = self.connect(auth=Token("PRIVATE"))
        self.liar.lies["/app/write"] = first(
            says(Response(503, {"error": {"code": "PrimaryNotFound", "message": "PRIVATE"}})),
            says(Response(503, {"error": {"code": "is PRIVATE"}})),
            says(Response(503, b"PRIVATE")),
            says(Response(307, b"", {"location": self.liar.url.replace("https", "http") + "/?PRIVATE"})),
            says(Response(200, b"", {"no header": "PRIVATE"})),
        )
        with (
            mock.patch.object(_session, "_QUIET_SECONDS", 1e-9),
            mock.patch.object(_log, "_REPEAT_SECONDS", 600),
            self.assertLogs(level="DEBUG") as logs,
        ):
            service.write("/app/write", "PRIVATE", params={"a": "PRIVATE"}, idempotency_key="PRIVATE")
        own = [record for record in logs.records if record.name == "synod_client"]
        self.assertEqual([record.levelname for record in own], ["WARNING", *["DEBUG"] * 4, "INFO"])
        self.assertIn("503 PrimaryNotFound", own[0].getMessage())
        self.assertEqual([line for line in logs.output if "PRIVATE" in line and not line.startswith("DEBUG:httpcore")], [])
