# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Each failure of a run has a reason, and names the step and the pod where it happened."""

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.run import transient_errors
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.errors import TaskError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine.errors import EngineError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.errors import KubeError

BUSY = KubeError(503, "ServiceUnavailable", "busy")


@pytest.mark.parametrize(
    ("error", "reason", "facts"),
    [
        (BUSY, "api_serviceunavailable", {"step": "upgrade/kw-2", "node": "kw-2", "status": 503}),
        (EngineError("timeout", "no answer", "kw-0", ""), "engine_timeout", {"step": "upgrade/kw-2", "node": "kw-0"}),
        (EngineError("timeout", "no answer", "", ""), "engine_timeout", {"step": "upgrade/kw-2", "node": "kw-2"}),
        (TaskError("x", "mine"), "mine", {"step": "upgrade/kw-2"}),
        (TaskError("x", "mine", step="before"), "mine", {"step": "before"}),
    ],
)
def test_failure_in_a_step_has_a_reason_the_step_and_the_node(error, reason, facts):
    with pytest.raises(TaskError) as caught, transient_errors.convert_client_errors("upgrade/kw-2", "kw-2"):
        raise error
    assert (caught.value.reason, caught.value.facts) == (reason, facts)


def test_failure_outside_a_step_names_no_step():
    assert transient_errors.convert_to_task_error(BUSY).facts == {"step": None, "node": None, "status": 503}
