# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Generates kubeconfigs, environments and options like those of real users: several files that contradict each other, proxies and all kinds of users."""

from __future__ import annotations

import base64
import json
import random
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

ADDRESS, ADDRESS6, NAME = "10.1.2.3", "fd00::5", "api.corp.test"
TLS_NAME = "kube.internal"
CONTEXTS, CLUSTERS, USERS = ("staging", "production", "eu"), ("one", "two"), ("ann", "bob")
# A login program. Its token contains its argument, its environment variable, and the cluster's server if it was passed.
PROGRAM = """#!/bin/sh
server=$(printf %s "$KUBERNETES_EXEC_INFO" | tr -d '\\n' | sed -n 's/.*"server": *"\\([^"]*\\)".*/\\1/p' | tr -c 'a-zA-Z0-9.' -)
printf '{"apiVersion":"%s","kind":"ExecCredential","status":{"token":"%s.%s.%s"}}' "$2" "$1" "$WHO" "$server"
"""


@dataclass(frozen=True)
class World:
    """The servers and files that a case can refer to.

    `ports` are those of the servers: `https` and `other` speak TLS, `http` does not; `proxy`, `gate` and `safe` are
    HTTP proxies, the last one over TLS; `socks` is a SOCKS proxy.
    """

    folder: Path
    ports: Mapping[str, int]
    # Whether the library for SOCKS is installed.
    socks: bool
    # Whether addresses and names other than those of the loopback lead to the servers.
    named: bool


@dataclass
class Case:
    """The settings of one connection. `options` are those of the collection, and `flags` are the same for kubectl."""

    files: dict[str, str] = field(default_factory=dict)
    environment: dict[str, str] = field(default_factory=dict)
    options: dict[str, Any] = field(default_factory=dict)
    flags: list[str] = field(default_factory=list)


def generate_case(random_: random.Random, world: World, folder: Path) -> Case:
    """Generate one case. The paths of its files are below the folder."""
    return _Maker(random_, world, folder).case()


class _Maker:
    def __init__(self, random_: random.Random, world: World, folder: Path) -> None:
        self.random, self.world, self.folder = random_, world, folder
        self.found = Case()
        # With --token, kubectl refuses users with a password and prefers a tokenFile, but the collection always uses the option. So these are not combined.
        self.token = self.often(0.1)
        self.certificate = not self.token and self.often(0.05)

    def often(self, share: float) -> bool:
        return self.random.random() < share

    def one(self, *choices: Any) -> Any:
        return self.random.choice(choices)

    def case(self) -> Case:
        found = self.found
        names = [f"{self.folder}/{name}" for name in ("a", "b/config", "c")[: self.one(1, 2, 2, 3)]]
        for name in names:
            if self.often(0.93):
                found.files[name] = "" if self.often(0.05) else json.dumps(self.kubeconfig())
        self.place(names)
        self.overrides()
        if self.often(0.6):
            self.proxies()
        return found

    def place(self, names: Sequence[str]) -> None:
        """Choose how the files are passed: by KUBECONFIG, by an option or as ~/.kube/config."""
        found, way = self.found, self.one("variable", "variable", "variable", "option", "home", "options")
        if way == "option":
            found.options["kubeconfig"] = names[0]
            found.flags.append(f"--kubeconfig={names[0]}")
        elif way == "home":
            found.files[f"{self.folder}/.kube/config"] = found.files.pop(names[0], "")
        else:
            found.environment["KUBECONFIG"] = ":".join(names)
            if way == "options":  # kubectl's option accepts only one file
                found.options["kubeconfig"] = ":".join(names)

    def overrides(self) -> None:
        found, folder = self.found, self.world.folder
        if self.often(0.3):
            self.say("context", self.one(*CONTEXTS * 5, "gone"), "context")
        if self.often(0.15):
            self.say("host", self.server(secure=True), "server")
            if not found.options.keys() & {"kubeconfig", "context"}:  # otherwise the collection ignores the kubeconfig
                self.say("context", self.one(*CONTEXTS), "context")
        if self.token:
            self.say("api_key", "given.token", "token")
        if self.certificate:
            self.say("client_cert", f"{folder}/carl.crt", "client-certificate")
            self.say("client_key", f"{folder}/carl.key", "client-key")
        if self.often(0.05):
            self.say("ca_cert", f"{folder}/{self.one('ca', 'ca', 'strange')}.crt", "certificate-authority")
        elif self.often(0.05):
            found.options["validate_certs"] = False
            found.flags.append("--insecure-skip-tls-verify=true")

    def say(self, option: str, value: str, flag: str) -> None:
        self.found.options[option] = value
        self.found.flags.append(f"--{flag}={value}")

    def kubeconfig(self) -> dict[str, Any]:
        contexts = [
            {"name": name, "context": {"cluster": self.one(*CLUSTERS), "user": self.one(*USERS * 10, "gone")}}
            for name in self.some(CONTEXTS)
        ]
        found = {
            "apiVersion": "v1",
            "kind": "Config",
            "contexts": contexts,
            "clusters": [{"name": name, "cluster": self.cluster()} for name in self.some(CLUSTERS)],
            "users": [{"name": name, "user": self.user()} for name in self.some(USERS)],
        }
        return found | self.one({}, {"current-context": ""}, *[{"current-context": self.one(*CONTEXTS)}] * 12)

    def some(self, names: Sequence[str]) -> list[str]:
        count = len(names) if self.often(0.7) else self.random.randint(1, len(names))
        return self.random.sample(names, count)

    def server(self, secure: bool | None = None) -> str:
        if secure is None:
            secure = self.token or self.often(0.9)  # the collection sends a token from its options also without TLS
        port = self.world.ports[self.one("https", "other") if secure else "http"]
        far = (ADDRESS, ADDRESS, NAME, NAME, NAME.upper(), f"[{ADDRESS6}]") if self.world.named else ()
        host = self.one("127.0.0.1", "localhost", *far)
        path = self.one("", "", "", "/", "/k8s/clusters/c-1", "/k8s/clusters/c-2/")
        return f"{self.one('https', 'https', 'https', 'HTTPS') if secure else 'http'}://{host}:{port}{path}"

    def cluster(self) -> dict[str, Any]:
        found: dict[str, Any] = {"server": self.server()}
        found |= self.authority()
        if self.often(0.1):
            found["tls-server-name"] = self.one(TLS_NAME, TLS_NAME, "strange.internal")
        if self.often(0.15):
            found["proxy-url"] = self.proxy("gate", scheme=True)
            if self.often(0.3) and found["server"].lower().startswith("https"):
                # Use the name, because urllib3 1 cannot verify the certificate of an IP address.
                url = self.proxy("safe", scheme=True).replace("http", "https", 1)
                found["proxy-url"] = url.replace("127.0.0.1", "localhost")
            elif self.often(0.3) and self.world.socks:
                found["proxy-url"] = self.proxy("socks", scheme=True).replace("http", "socks5", 1)
        return found

    def authority(self) -> dict[str, Any]:
        folder, name = self.world.folder, self.one(*["ca"] * 12, "strange")
        if self.often(0.1):
            return {"insecure-skip-tls-verify": True}
        if self.often(0.3):
            return {"certificate-authority": f"{folder}/{name}.crt"}
        if self.often(0.1):  # relative to the kubeconfig
            return {"certificate-authority": f"../{'../' * self.often(0.5)}{name}.crt"}
        return {"certificate-authority-data": self.coded(f"{name}.crt")}

    def coded(self, name: str) -> str:
        return base64.b64encode((self.world.folder / name).read_bytes()).decode()

    def user(self) -> dict[str, Any]:
        ways = [self.plain, self.plain, self.program, self.program]
        ways += [] if self.certificate else [self.certified]
        ways += [] if self.token else [self.file, self.password]
        found: dict[str, Any] = self.one(*ways)() if self.often(0.95) else {}
        if self.often(0.1):
            found |= self.one(*ways)()
        if self.often(0.25):
            found |= self.impersonation()
        return found

    def plain(self) -> dict[str, Any]:
        return {"token": self.one("ann.token", "bob.token")}

    def file(self) -> dict[str, Any]:
        return {"tokenFile": f"{self.world.folder}/{self.one('token', 'token', 'token', 'gone')}"}

    def password(self) -> dict[str, Any]:
        return {"username": "ann", "password": self.one("pa:ss wörd", "x")}

    def certified(self) -> dict[str, Any]:
        who, folder = self.one("carl", "dora"), self.world.folder
        in_files = {"client-certificate": f"{folder}/{who}.crt", "client-key": f"{folder}/{who}.key"}
        in_it = {"client-certificate-data": self.coded(f"{who}.crt"), "client-key-data": self.coded(f"{who}.key")}
        # Never both: kubectl documents that the data wins but refuses both, while the collection uses the data.
        return {**dict.fromkeys(in_files), **in_it} if self.often(0.5) else {**dict.fromkeys(in_it), **in_files}

    def program(self) -> dict[str, Any]:
        version = f"client.authentication.k8s.io/{self.one('v1', 'v1beta1')}"
        command = self.one(f"{self.world.folder}/login", f"{self.world.folder}/login", *["login-on-path"] * 3, "./gone")
        return {
            "exec": {
                "apiVersion": version,
                "command": command,
                "args": [self.one("x", "y"), version],
                "env": [{"name": "WHO", "value": self.one("eve", "")}],
                "interactiveMode": self.one(*["Never", "IfAvailable"] * 6, "Always"),
                "provideClusterInfo": self.often(0.5),
            }
        }

    def impersonation(self) -> dict[str, Any]:
        names = "readonly", "system:serviceaccount:db:reader", "王芳"
        found: dict[str, Any] = {"as": self.one(*names)} if self.often(0.9) else {}
        found |= {"as-groups": self.one(["viewers"], ["viewers", "auditors"], [])} if self.often(0.5) else {}
        found |= {"as-uid": "17"} if self.often(0.2) else {}
        extra = {"scopes": ["view", "list"], "Example.com/Team é": ["db"]}
        return found | ({"as-user-extra": extra} if self.often(0.2) else {})

    def proxy(self, name: str, *, scheme: bool = False) -> str:
        login = self.one("", "", "me:pa%40ss@")
        return f"{'http://' if scheme or login or self.often(0.6) else ''}{login}127.0.0.1:{self.world.ports[name]}"

    def proxies(self) -> None:
        found = self.found.environment
        for name in self.random.sample(
            ("HTTPS_PROXY", "https_proxy", "HTTP_PROXY", "http_proxy", "ALL_PROXY"), self.one(1, 2)
        ):
            found[name] = self.proxy("proxy")
            if self.often(0.15) and self.world.socks:
                found[name] = self.proxy("socks", scheme=True).replace("http", "socks5", 1)
        port = self.world.ports["https"]
        entries = (
            "*", "", " ", "localhost", "127.0.0.1", ADDRESS, f"{ADDRESS}:{port}", f"{ADDRESS}:1", "10.0.0.0/8", "10.1.2.0/30", "10.1", "10.1.2.*",
            NAME, f"{NAME}:{port}", f"{NAME}:1", ".corp.test", "corp.test", "*.corp.test", "CORP.test", "orp.test", f".corp.test:{port}", f".{NAME}",
            ADDRESS6, f"[{ADDRESS6}]", f"[{ADDRESS6}]:{port}", "fd00::/8", f"::ffff:{ADDRESS}", "0.0.0.0/0", "other.test", "https://api.corp.test",
        )  # fmt: skip
        if self.often(0.8):
            listed = self.one(",", ", ", " ,").join(self.random.sample(entries, self.one(1, 2, 3)))
            found[self.one("NO_PROXY", "no_proxy")] = listed
