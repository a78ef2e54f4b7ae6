# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Controls a real Chromium by the DevTools protocol (https://chromedevtools.github.io/devtools-protocol/), so that tests can watch open pages."""

from __future__ import annotations

import itertools
import json
import os
import subprocess
import time
import urllib.request
from pathlib import Path
from typing import Any

import websocket

_QUIET = ("--disable-gpu", "--disable-quic", "--no-first-run", "--disable-background-networking", "--disable-component-update", "--disable-sync")  # fmt: skip


class Tab:
    """An open page. `complaints` are the messages of its console, which include resources that could not be loaded."""

    def __init__(self, socket: str) -> None:
        self._socket = websocket.create_connection(socket, timeout=60, suppress_origin=True)
        self._numbers = itertools.count(1)
        self.complaints: list[str] = []
        for domain in ("Page", "Runtime", "Log"):
            self.ask(f"{domain}.enable")
        self.ask("Emulation.setFocusEmulationEnabled", enabled=True)  # otherwise only the newest tab counts as visible

    def ask(self, method: str, **parameters: Any) -> Any:
        number = next(self._numbers)
        self._socket.send(json.dumps({"id": number, "method": method, "params": parameters}))
        while True:
            said = json.loads(self._socket.recv())
            if said.get("id") == number:
                assert "error" not in said, said["error"]
                return said["result"]
            if said.get("method") in ("Runtime.exceptionThrown", "Runtime.consoleAPICalled", "Log.entryAdded"):
                self.complaints.append(json.dumps(said["params"])[:1000])

    def value(self, expression: str) -> Any:
        """Evaluate a JavaScript expression, and return its result."""
        return self.ask("Runtime.evaluate", expression=expression, returnByValue=True)["result"].get("value")

    def width(self, pixels: int, height: int = 900) -> None:
        """Set the size of the screen. A screen narrower than 500 pixels is a phone's."""
        phone = pixels < 500
        self.ask("Emulation.setDeviceMetricsOverride", width=pixels, height=height, deviceScaleFactor=1, mobile=phone)

    def text(self) -> str:
        return str(self.value("document.body ? document.body.innerText : ''"))


class Browser:
    """A running Chromium. Its profile is a directory below `home`. Use as a context manager."""

    def __init__(self, home: Path) -> None:
        self._home = home / "chromium"

    def __enter__(self) -> Browser:
        told, end = self._home / "DevToolsActivePort", time.monotonic() + 60
        told.unlink(missing_ok=True)  # left by an earlier browser
        root = ["--no-sandbox"] if os.geteuid() == 0 else []  # Chromium refuses to start as root without it
        argv = ["chromium", "--headless", "--remote-debugging-port=0", f"--user-data-dir={self._home}", *_QUIET, *root]
        self._process = subprocess.Popen(argv, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        while not (told.exists() and told.read_text().count("\n")):
            assert self._process.poll() is None and time.monotonic() < end, "Chromium does not start"
            time.sleep(0.1)
        self._port = int(told.read_text().split()[0])
        return self

    def open(self, url: str) -> Tab:
        request = urllib.request.Request(f"http://127.0.0.1:{self._port}/json/new?about:blank", method="PUT")
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=60) as answer:
            tab = Tab(json.load(answer)["webSocketDebuggerUrl"])
        tab.ask("Page.navigate", url=url)
        return tab

    def __exit__(self, *_error: object) -> None:
        self._process.terminate()
        self._process.wait(30)
