"""Installs a copy of the manifests in a new namespace, on a named cluster."""

import http.client
import json
import secrets
import shutil
import subprocess
import time
import urllib.request
from base64 import b64decode
from collections.abc import Callable
from pathlib import Path
from typing import Any

ROOT = Path(__file__).resolve().parents[2]
NODE_PORT = 30080
LABEL = "escapement-scenarios"
CONTAINER = "/spec/template/spec/containers/0"
REQUEST_ERRORS = (OSError, http.client.HTTPException)


def wait_for(what: str, condition: Callable[[], object], seconds: int = 600) -> None:
    deadline = time.monotonic() + seconds
    error = None
    while time.monotonic() < deadline:
        try:
            if condition():
                return
        except REQUEST_ERRORS as e:
            error = e
        time.sleep(2)
    raise TimeoutError(f"waited {seconds} s for {what}; last error: {error}")


def is_ready(pod: Any) -> bool:
    conditions = {c["type"]: c["status"] for c in pod["status"].get("conditions", [])}
    return conditions.get("Ready") == "True" and "deletionTimestamp" not in pod["metadata"]


def patch(target: dict[str, str], values: dict[str, object]) -> dict[str, object]:
    """Returns a Kustomize patch that sets values by JSON pointer."""
    operations = [{"op": "add", "path": path, "value": v} for path, v in values.items()]
    return {"target": target, "patch": json.dumps(operations)}


def policy_patches() -> list[dict[str, object]]:
    """Renames the cluster-wide policies, and confines them to the scenarios' namespaces."""
    patches = []
    for name in ("escapement-disruption-budget", "escapement-stop-order"):
        renamed = f"{name}-scenarios"
        binding: dict[str, object] = {
            "/metadata/name": renamed,
            "/spec/policyName": renamed,
            "/spec/matchResources": {"namespaceSelector": {"matchLabels": {LABEL: "true"}}},
        }
        patches += [
            patch({"kind": "ValidatingAdmissionPolicy", "name": name}, {"/metadata/name": renamed}),
            patch({"kind": "ValidatingAdmissionPolicyBinding", "name": name}, binding),
        ]
    return patches


class Installation:
    """Scenarios change its settings and then call apply, as a user edits the manifests."""

    def __init__(self, context: str, url: str, image: str, directory: Path) -> None:
        self.context = context
        self.url = url
        self.directory = directory
        self.namespace = f"{LABEL}-{secrets.token_hex(4)}"
        self.token = ""
        shutil.copytree(ROOT / "deploy", directory / "deploy")

        self.manifests = "deploy"
        self.base = "kubernetes"  # a directory of the manifests
        self.image = image
        self.replicas = 3
        self.revision = 0  # a change restarts all pods
        self.container: dict[str, object] = {}  # overrides, by JSON pointer

    def kubectl(self, *args: str, stdin: str = "") -> str:
        command = ["kubectl", f"--context={self.context}", f"--namespace={self.namespace}", *args]
        return subprocess.check_output(command, input=stdin, text=True, timeout=900)

    def get(self, *args: str) -> Any:
        return json.loads(self.kubectl("get", *args, "--output=json"))

    def pods(self, role: str = "node") -> list[Any]:
        return list(self.get("pods", f"--selector=app=escapement-{role}")["items"])

    def api(self, path: str, body: object = None) -> Any:
        headers = {"Authorization": f"Bearer {self.token}", "Content-Type": "application/json"}
        data = None if body is None else json.dumps(body).encode()
        request = urllib.request.Request(f"{self.url}/api/v1/{path}", data, headers)
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        with opener.open(request, timeout=10) as response:
            return json.load(response)

    def create(self) -> None:
        script = self.directory / "deploy/kubernetes/create-secrets.sh"
        subprocess.check_output([script, self.namespace, f"--context={self.context}"])
        self.kubectl("label", "namespace", self.namespace, f"{LABEL}=true")
        self.token = b64decode(self.get("secret/escapement")["data"]["CONSOLE_TOKEN"]).decode()

        spec = {
            "type": "NodePort",
            "selector": {"app": "escapement-node"},
            "ports": [{"port": 8080, "nodePort": NODE_PORT}],
        }
        meta = {"name": "load"}
        service = {"apiVersion": "v1", "kind": "Service", "metadata": meta, "spec": spec}
        self.kubectl("create", "--filename=-", stdin=json.dumps(service))

    def delete(self) -> None:
        # A namespace that still has pods lingers in proportion to their grace period.
        self.kubectl("delete", "deployments,statefulsets", "--all", "--cascade=orphan")
        self.kubectl("delete", "replicasets", "--all", "--cascade=orphan")
        self.kubectl("delete", "pods", "--all", "--now")
        self.kubectl("delete", "namespace", self.namespace, "--ignore-not-found")

    def use_release(self, revision: str, image: str) -> None:
        """Switches to the manifests of a Git revision, without those that need KEDA."""
        release = self.directory / "release"
        release.mkdir()
        archive = subprocess.check_output(["git", "archive", revision, "deploy"], cwd=ROOT)
        subprocess.run(["tar", "-x"], input=archive, cwd=release, check=True)
        (release / "deploy/kubernetes/autoscaling.yaml").write_text("")
        self.manifests = "release/deploy"
        self.image = image

    def apply(self) -> None:
        template: dict[str, object] = {
            "/spec/template/metadata/annotations/revision": str(self.revision),
            f"{CONTAINER}/image": self.image,
            f"{CONTAINER}/resources/requests": {"cpu": "50m", "memory": "128Mi"},
        }
        template |= {CONTAINER + path: value for path, value in self.container.items()}
        patches = [
            patch({"kind": "StatefulSet|Deployment"}, template),
            patch({"kind": "StatefulSet"}, {"/spec/replicas": self.replicas}),
            *policy_patches(),
        ]
        base = f"{self.manifests}/{self.base}"
        overlay = {"namespace": self.namespace, "resources": [base], "patches": patches}
        (self.directory / "kustomization.yaml").write_text(json.dumps(overlay))
        self.kubectl("apply", "--kustomize", str(self.directory))

    def settle(self) -> None:
        """Waits until the rollouts are complete, and exactly the pods are voters."""
        wait_for("the nodes", self.nodes_are_current)
        self.kubectl("rollout", "status", "deployment/worker", "--timeout=10m")
        want = {f"node-{i}": True for i in range(self.replicas)}
        wait_for("the voters", lambda: self.members() == want)

    def nodes_are_current(self) -> bool:
        stateful_set = self.get("statefulset/node")
        status = stateful_set["status"]
        return (
            status.get("observedGeneration") == stateful_set["metadata"]["generation"]
            and status.get("updatedReplicas") == status["replicas"] == self.replicas
            and sum(map(is_ready, self.pods())) == self.replicas
        )

    def members(self) -> dict[str, bool]:
        return {n["id"]: n.get("voter", False) for n in self.api("nodes")["nodes"]}

    def removals(self) -> list[str]:
        """Returns the nodes that scale-downs have removed, oldest first."""
        changes = reversed(self.api("audit?limit=200")["changes"])
        return [c["target"] for c in changes if c["author"] == "statefulset/node"]
