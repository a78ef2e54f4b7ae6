# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Simulates AWX's API for the modules of awx.awx. It keeps objects in memory and runs no jobs.

It refuses what AWX 24.6.1 refuses, and answers like it: unknown fields are ignored, secrets come back encrypted,
referenced objects must exist, a playbook must be in the project, a survey must be valid, and a workflow node may set
only what its job template asks for on launch. The rules are in AWX's source, ``awx/api/serializers.py`` and
``awx/api/views/__init__.py``.
"""

from __future__ import annotations

import json
import re
from contextlib import AbstractContextManager
from http.server import BaseHTTPRequestHandler
from pathlib import Path
from typing import Any
from urllib.parse import parse_qsl, urlsplit

import surveys

from background import serving

Object = dict[str, Any]

TOKEN = "a-token"
NAMED: Object = {"name": "", "description": ""}
PROMPTS = ("job_type", "diff_mode", "limit")
# The fields of each kind with AWX's defaults. Fields that no test uses are left out.
FIELDS: dict[str, Object] = {
    "organizations": {**NAMED, "default_environment": None},
    "execution_environments": {**NAMED, "organization": None, "image": "", "credential": None, "pull": ""},
    "credential_types": {**NAMED, "kind": "", "inputs": {}, "injectors": {}, "managed": False},
    "credentials": {**NAMED, "organization": None, "credential_type": None, "inputs": {}},
    "projects": {
        **NAMED, "organization": None, "scm_type": "", "scm_url": "", "scm_branch": "", "credential": None, "scm_update_on_launch": False,
        "scm_revision": "",
    },
    "inventories": {**NAMED, "organization": None, "kind": "", "host_filter": None},
    "inventory_sources": {
        **NAMED, "inventory": None, "source": "", "source_project": None, "source_path": "", "update_on_launch": False, "overwrite": False,
        "overwrite_vars": False,
    },
    "job_templates": {
        **NAMED, "organization": None, "project": None, "playbook": "", "inventory": None, "execution_environment": None, "job_type": "run",
        "diff_mode": False, "limit": "", "extra_vars": "", "survey_enabled": False, "job_slice_count": 1,
        **{f"ask_{name}_on_launch": False for name in (*PROMPTS, "variables")},
    },
    "workflow_job_templates": {**NAMED, "organization": None, "extra_vars": "", "survey_enabled": False},
    "workflow_job_template_nodes": {
        "identifier": "", "workflow_job_template": None, "unified_job_template": None, "extra_data": {}, **dict.fromkeys(PROMPTS),
    },
    "workflow_approval_templates": {**NAMED, "timeout": 0},
    "schedules": {**NAMED, "unified_job_template": None, "rrule": "", "extra_data": {}, "enabled": True, **dict.fromkeys(PROMPTS)},
}  # fmt: skip
REFERENCES = {
    "organization": "organizations", "default_environment": "execution_environments", "execution_environment": "execution_environments",
    "credential": "credentials", "credential_type": "credential_types", "project": "projects", "source_project": "projects",
    "inventory": "inventories", "workflow_job_template": "workflow_job_templates", "unified_job_template": "unified_job_templates",
}  # fmt: skip
UNIFIED = ("job_templates", "workflow_job_templates", "workflow_approval_templates", "projects", "inventory_sources")
PLAYBOOK = re.compile(r"^\s*?-?\s*?(?:hosts|(ansible\.builtin\.)?import_playbook):", re.MULTILINE)


class Refused(Exception):
    """AWX would answer with status 400 and this message."""


class Controller:
    """The objects of AWX by id. ``writes`` are the requests that changed something."""

    def __init__(self) -> None:
        self.objects: dict[int, Object] = {}
        self.associated: dict[tuple[int, str], list[int]] = {}
        self.surveys: dict[int, Object] = {}
        self.writes: list[str] = []
        self._create("organizations", {"name": "Default"})
        for name, kind, fields, credential in (
            ("Ansible Galaxy/Automation Hub API Token", "galaxy", [], "Ansible Galaxy"),
            ("Amazon Web Services", "cloud", [{"id": "username"}, {"id": "password", "secret": True}], ""),
            ("Red Hat Ansible Automation Platform", "cloud", [{"id": "oauth_token", "secret": True}], "AWX itself"),
        ):
            builtin = {"name": name, "kind": kind, "managed": True, "inputs": {"fields": fields}}
            number = self._create("credential_types", builtin)["id"]
            if credential:
                self._create("credentials", {"name": credential, "credential_type": number})

    def all(self, kind: str) -> list[Object]:
        kinds = UNIFIED if kind == "unified_job_templates" else (kind,)
        return [found for found in self.objects.values() if found["url"].split("/")[3] in kinds]

    def named(self, kind: str, name: str) -> Object:
        """Return the only object with this name or identifier."""
        (found,) = [found for found in self.all(kind) if name in (found.get("name"), found.get("identifier"))]
        return found

    # ---- what the API does

    def answer(self, method: str, path: str, query: Object, data: Object) -> tuple[int, Any]:
        """Return status and body for a request below /api/v2/."""
        kind, _slash, rest = path.strip("/").partition("/")
        if method in ("POST", "PATCH", "DELETE"):
            self.writes.append(f"{method} {path} {json.dumps(data)}")
        if not rest and method == "POST":
            return 201, self._create(kind, data)
        if not rest:
            return 200, self._build_list_answer(self._find_matching(kind, query))
        number, _slash, part = rest.partition("/")
        found = self.objects[int(number)]
        if not part:
            return 200, self._change(kind, found, data) if method == "PATCH" else self._build_object_answer(found)
        if part == "survey_spec":
            return 200, self._handle_survey(found, method, data)
        if part == "create_approval_template":
            made = self._create("workflow_approval_templates", data)
            found["unified_job_template"] = made["id"]
            found["related"]["unified_job_template"] = made["url"]
            return 201, made
        return self._handle_association(found, part, method, data)

    def _find_matching(self, kind: str, query: Object) -> list[Object]:
        wanted = {name: value for name, value in query.items() if not name.startswith("or__")}
        return [item for item in self.all(kind) if all(str(item.get(name)) == wanted[name] for name in wanted)]

    def _build_list_answer(self, found: list[Object]) -> Object:
        results = [self._build_object_answer(each) for each in found]
        return {"count": len(found), "next": None, "previous": None, "results": results}

    def _create(self, kind: str, data: Object) -> Object:
        number = len(self.objects) + 1
        url = f"/api/v2/{kind}/{number}/"
        new = {**FIELDS[kind], "id": number, "type": kind[:-1], "url": url, "related": {}, "summary_fields": {}}
        if kind in ("job_templates", "workflow_job_templates"):
            new["related"]["survey_spec"] = f"{url}survey_spec/"
        self._change(kind, new, data)
        self.objects[number] = new
        return self._build_object_answer(new)

    def _change(self, kind: str, found: Object, data: Object) -> Object:
        changed = {**found, **{name: value for name, value in data.items() if name in FIELDS[kind]}}
        for name, others in REFERENCES.items():
            if changed.get(name) is not None and changed[name] not in [other["id"] for other in self.all(others)]:
                raise Refused(f"{name}: there is no {others} {changed[name]}")
        if kind == "credential_types" and changed["kind"] not in ("cloud", "net") and not changed["managed"]:
            raise Refused(f"kind: must be 'cloud' or 'net', not {changed['kind']}")
        if kind == "job_templates":
            project = self.objects[changed["project"]]
            changed["organization"] = project["organization"]
            if changed["playbook"] not in find_playbooks(project):
                raise Refused(f"playbook: {changed['playbook']} is not in the project")
        if kind in ("workflow_job_template_nodes", "schedules"):
            self._refuse_prompts(changed)
        if kind == "schedules":
            self._refuse_schedule(changed)
        found.update(changed)
        return self._build_object_answer(found)

    def _refuse_prompts(self, node: Object) -> None:
        template = self.objects.get(node["unified_job_template"] or 0, {})
        for name in PROMPTS:
            if node[name] not in (None, template.get(name)) and not template.get(f"ask_{name}_on_launch"):
                raise Refused(f"{name}: the template does not ask for it on launch")
        asked = {item["variable"]: item for item in self.surveys.get(template.get("id", 0), {}).get("spec", [])}
        for name in node["extra_data"]:
            if name not in asked:
                raise Refused(f"extra_data: {name} is not allowed on launch")
            if why := surveys.explain_invalid_answer(asked[name], node["extra_data"]):
                raise Refused(f"extra_data: {why}")

    def _refuse_schedule(self, schedule: Object) -> None:
        """Refuse a schedule with invalid times, or without an answer to a required question."""
        if why := surveys.explain_invalid_rrule(schedule["rrule"]):
            raise Refused(f"rrule: {why}")
        questions = self.surveys.get(schedule["unified_job_template"], {}).get("spec", [])
        for question in questions:
            if why := surveys.explain_invalid_answer(question, schedule["extra_data"]):
                raise Refused(f"extra_data: {why}")

    def _handle_survey(self, found: Object, method: str, data: Object) -> Object:
        if method == "POST":
            if why := surveys.explain_invalid_survey(data):
                raise Refused(why)
            self.surveys[found["id"]] = data
        return self.surveys.get(found["id"], {})

    def _handle_association(self, found: Object, part: str, method: str, data: Object) -> tuple[int, Any]:
        there = self.associated.setdefault((found["id"], part), [])
        if method != "POST":
            return 200, self._build_list_answer([self.objects[number] for number in there])
        if data.get("disassociate"):
            there.remove(data["id"])
        else:
            there.append(self.objects[data["id"]]["id"])
        return 204, None

    def _build_object_answer(self, found: Object) -> Object:
        """Return an object as the API shows it, with encrypted secrets."""
        if found["type"] != "credential":
            return found
        fields = self.objects[found["credential_type"]]["inputs"].get("fields", [])
        secret = [field["id"] for field in fields if field.get("secret")]
        inputs = {name: "$encrypted$" if name in secret else value for name, value in found["inputs"].items()}
        return {**found, "inputs": inputs}


def find_playbooks(project: Object) -> list[str]:
    """Return the playbooks that AWX finds in a project. The project's URL must be a directory here."""
    here = Path(urlsplit(project["scm_url"]).path)
    return [str(path.relative_to(here)) for path in here.rglob("*.yml") if PLAYBOOK.search(path.read_text("utf-8"))]


def serve_api(controller: Controller) -> AbstractContextManager[str]:
    """Serve the API on 127.0.0.1 until the end of the block, which gets its URL."""

    class Handler(BaseHTTPRequestHandler):
        def answer(self) -> None:
            address = urlsplit(self.path)
            length = int(self.headers.get("Content-Length") or 0)
            data = json.loads(self.rfile.read(length) or b"{}")
            try:
                if self.headers.get("Authorization") != f"Bearer {TOKEN}":
                    status, body = 401, {"detail": "Authentication credentials were not provided."}
                else:
                    path = address.path.removeprefix("/api/v2/")
                    status, body = controller.answer(self.command, path, dict(parse_qsl(address.query)), data)
            except Refused as refused:
                status, body = 400, {"error": str(refused)}
            except KeyError as missing:
                status, body = 404, {"detail": f"Not found: {missing}"}
            text = b"" if body is None else json.dumps(body).encode()
            self.send_response(status)
            self.send_header("X-API-Product-Name", "AWX")
            self.send_header("X-API-Product-Version", "24.6.1")
            self.send_header("Content-Length", str(len(text)))
            self.end_headers()
            self.wfile.write(text)

        do_GET = do_POST = do_PATCH = do_DELETE = answer

    return serving(Handler)
