# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Admits pods as OpenShift's constraint restricted-v2 does.

Source: openshift/cluster-kube-apiserver-operator, bindata/bootkube/scc-manifests.
"""

from contextlib import contextmanager

from tests.support.admission import Webhook
from tests.support.kind.kindlab import kubectl

IDS = range(1000680000, 1000690000)
LABEL = "cloud.test/openshift"
VOLUME_FIELDS = {"name", "configMap", "downwardAPI", "emptyDir", "persistentVolumeClaim", "projected", "secret"}


def list_violations(pod):
    group = pod.get("securityContext", {}).get("fsGroup", IDS[0])
    if group != IDS[0]:
        yield f"fsGroup: {group} is not an allowed group"
    yield from (f"{name} is not allowed" for name in ("hostNetwork", "hostPID", "hostIPC") if pod.get(name))
    for volume in pod.get("volumes", ()):
        yield from (f"{kind} volumes are not allowed to be used" for kind in volume.keys() - VOLUME_FIELDS)
    for container in (*pod.get("initContainers", ()), *pod["containers"]):
        context = pod.get("securityContext", {}) | container.get("securityContext", {})
        forbidden = {
            "runAsUser": context.get("runAsUser", IDS[0]) not in IDS,
            "privileged": context.get("privileged"),
            "allowPrivilegeEscalation": context.get("allowPrivilegeEscalation"),
            "capabilities": set(context.get("capabilities", {}).get("add", ())) - {"NET_BIND_SERVICE"},
            "seccompProfile": context.get("seccompProfile", {}).get("type", "RuntimeDefault") != "RuntimeDefault",
            "seLinuxOptions": context.get("seLinuxOptions"),
            "hostPort": any(port.get("hostPort") for port in container.get("ports", ())),
        }
        yield from (f"{container['name']}: this {name} is not allowed" for name, found in forbidden.items() if found)


def admit(request):
    """Return the pod's spec with its user and group. An administrator's pod gets anyuid, unless it asks otherwise."""
    pod, annotations = request["object"]["spec"], request["object"]["metadata"].get("annotations", {})
    is_administrator = "system:serviceaccounts" not in request["userInfo"]["groups"]
    if is_administrator and annotations.get("openshift.io/required-scc") != "restricted-v2":
        return pod
    if violations := list(list_violations(pod)):
        raise PermissionError(f"unable to validate against any security context constraint: {violations}")
    shared = {"fsGroup": IDS[0], "seccompProfile": {"type": "RuntimeDefault"}}
    pod["securityContext"] = shared | pod.get("securityContext", {})
    own = {"runAsUser": IDS[0], "allowPrivilegeEscalation": False, "capabilities": {"drop": ["ALL"]}}
    for container in (*pod.get("initContainers", ()), *pod["containers"]):
        container["securityContext"] = own | container.get("securityContext", {})
    return pod


def make_project(namespace):
    """Put a namespace under the constraint."""
    kubectl("label", "namespace", namespace, f"{LABEL}=true")
    kubectl("annotate", "namespace", namespace, f"openshift.io/sa.scc.uid-range={IDS[0]}/{len(IDS)}")


@contextmanager
def enforce_restricted_v2():
    with Webhook(admit) as server:
        webhook = {
            "name": "scc.cloud.test", "clientConfig": server.configuration, "sideEffects": "None",
            "admissionReviewVersions": ["v1"], "namespaceSelector": {"matchLabels": {LABEL: "true"}},
            "rules": [{"apiGroups": [""], "apiVersions": ["v1"], "resources": ["pods"], "operations": ["CREATE"]}],
        }  # fmt: skip
        kind = {"apiVersion": "admissionregistration.k8s.io/v1", "kind": "MutatingWebhookConfiguration"}
        kubectl("apply", "--filename=-", stdin={**kind, "metadata": {"name": "scc"}, "webhooks": [webhook]})
        try:
            yield
        finally:
            server.shutdown()
