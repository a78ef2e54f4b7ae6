# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""A client of a real AWX, which reads the output of jobs from the events that AWX's page shows."""

from __future__ import annotations

import base64
import re
from dataclasses import dataclass

import requests

from tests.support.kind.kindlab import until

JOB_SECONDS = 1200
COLOURS = re.compile(r"\x1b\[[0-9;]*m")


@dataclass(frozen=True)
class Job:
    """A job that has ended."""

    is_green: bool
    output: str
    artifact: dict


class Api:
    def __init__(self, url, authorization):
        self.url, self.session = url.rstrip("/"), requests.Session()
        self.session.headers["Authorization"] = authorization

    def as_user(self, name, password):
        return Api(self.url, f"Basic {base64.b64encode(f'{name}:{password}'.encode()).decode()}")

    def send(self, method, path, body=None, **query):
        address = self.url + (path if path.startswith("/") else f"/api/v2/{path}/")
        return self.session.request(method, address, json=body, params=query, timeout=120)

    def call(self, method, path, body=None, **query):
        answer = self.send(method, path, body, **query)
        assert answer.ok, f"{method} {path}: {answer.status_code} {answer.text[:1000]}"
        return answer.json() if answer.content else {}

    def list(self, path, **query):
        page = self.call("GET", path, page_size=200, **query)
        return page["results"] + (self.list(page["next"]) if page["next"] else [])

    def find(self, path, **query):
        (found,) = self.list(path, **query)
        return found

    def wait(self, job):
        def read_if_ended():
            now = self.call("GET", job["url"])
            return now if now["finished"] and now.get("event_processing_finished", True) else None

        return until(f"{job['name']} ends", read_if_ended, JOB_SECONDS, 3)

    def read(self, job):
        """Wait for a job, and check that the page loses nothing of its output."""
        job = self.wait(job)
        shown, whole = (
            self.list(job["related"]["job_events"], order_by="counter", **more) for more in ({}, {"no_truncate": 1})
        )
        output = COLOURS.sub("", "\n".join(event["stdout"] for event in shown)).replace("\r", "")
        for event, full in zip(shown, whole, strict=True):
            if event["event"] == "runner_on_failed":  # a long message is repeated
                message = full["event_data"]["res"]["msg"]
                assert event["stdout"] == full["stdout"] or " ".join(message.split()) in " ".join(output.split())
            else:
                assert event["stdout"] == full["stdout"], f"AWX cuts this output: {full['stdout']}"
        print(f"==== {job['name']} ({job['job_type']}): {job['status']} {job['job_explanation']}\n{output}")
        return Job(job["status"] == "successful", output, job["artifacts"].get("kaiwudb_job", {}))

    def approve_until_end(self, workflow):
        """Approve all questions of a workflow, and return its status and its jobs by node."""

        def approve_and_read_status():
            for node in self.list(workflow["related"]["workflow_nodes"], job__status="pending"):
                if node["summary_fields"]["job"]["type"] == "workflow_approval":
                    self.call("POST", f"workflow_approvals/{node['job']}/approve")
            now = self.call("GET", workflow["url"])
            return now["status"] if now["finished"] else None

        status = until("the workflow ends", approve_and_read_status, 2 * JOB_SECONDS, 5)
        nodes = self.list(workflow["related"]["workflow_nodes"], job__isnull=False, order_by="job")
        nodes = [node for node in nodes if node["summary_fields"]["job"]["type"] == "job"]
        return status, {node["identifier"]: self.read(self.call("GET", f"jobs/{node['job']}")) for node in nodes}
