"""Routine operations and failures. Each starts and ends with three healthy nodes."""

import json
import time
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

from installation import Installation, is_ready, wait_for


@dataclass(frozen=True)
class Scenario:
    run: Callable[[Installation], None]
    min_ready: int = 2  # nodes that must stay ready
    removes: tuple[str, ...] = ()  # nodes that must leave the cluster, in order


def restarts(pod: Any) -> int:
    return sum(c["restartCount"] for c in pod["status"].get("containerStatuses", []))


def identities(site: Installation, role: str = "node") -> list[tuple[str, int]]:
    """Returns a value for each pod that changes when the pod restarts."""
    return [(pod["metadata"]["uid"], restarts(pod)) for pod in site.pods(role)]


def send_signal(site: Installation, pod: str, signal: str) -> None:
    site.kubectl("exec", pod, "--", "sh", "-c", f"(sleep 3; kill -{signal} 1) >&- 2>&- &")


def has_logged(site: Installation, pod: str, text: str) -> bool:
    running = site.get("pods", f"--field-selector=metadata.name={pod},status.phase=Running")
    return bool(running["items"]) and text in site.kubectl("logs", pod)


def leader(site: Installation) -> str:
    return str(site.api("nodes")["health"]["leader"])


def scale(site: Installation, replicas: int) -> None:
    site.replicas = replicas
    site.apply()
    site.settle()


def rollout(site: Installation) -> None:
    site.revision += 1
    site.apply()


def evict_last(site: Installation) -> None:
    before = identities(site)[2]
    eviction = {"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": "node-2"}}
    path = f"/api/v1/namespaces/{site.namespace}/pods/node-2/eviction"
    site.kubectl("create", "--raw", path, "--filename=-", stdin=json.dumps(eviction))
    wait_for("the eviction", lambda: before not in identities(site))


def delete_leader(site: Installation) -> None:
    site.kubectl("delete", "pod", leader(site))


def crash_leader(site: Installation) -> None:
    # Process 1 ignores a SIGKILL from its own container. SIGQUIT also skips the shutdown.
    before = identities(site)
    send_signal(site, leader(site), "QUIT")
    wait_for("the restart", lambda: identities(site) != before)


def crash_worker(site: Installation) -> None:
    def names() -> set[str]:
        return {w["node"] for w in site.api("nodes")["workers"] if w["node"].startswith(pod)}

    wait_for("a single worker", lambda: len(site.pods("worker")) == 1)
    pod = site.pods("worker")[0]["metadata"]["name"]
    before, name = identities(site, "worker"), names()
    send_signal(site, pod, "QUIT")
    wait_for("the restart", lambda: identities(site, "worker") != before)
    wait_for("the crash report", lambda: has_logged(site, pod, "previous process crashed"))
    wait_for("the worker", lambda: is_ready(site.get("pod", pod)))
    assert len(name) == 1, f"the pod had the workers {name}"
    assert names() == name, "the worker restarted under a new name"


def delete_all(site: Installation) -> None:
    site.kubectl("delete", "pods", "--all")


def replace_volume(site: Installation) -> None:
    before = site.get("pvc/data-node-0")["metadata"]["uid"]
    site.kubectl("delete", "pvc/data-node-0", "pod/node-0")
    site.settle()
    assert site.get("pvc/data-node-0")["metadata"]["uid"] != before


def roll_back(site: Installation) -> None:
    before = identities(site)
    site.container = {"/command": ["sh", "-c", "exit 1"]}
    site.apply()
    wait_for("node-2 to stop", lambda: before[2] not in identities(site))
    wait_for("node-2 to crash", lambda: any(map(restarts, site.pods()[2:])))

    site.container = {}
    scale(site, 3)
    assert identities(site)[:2] == before[:2], "a healthy node restarted"


def rollout_with_node_down(site: Installation) -> None:
    site.kubectl("set", "image", "pod/node-0", "service=INVALID")  # never pulled
    wait_for("node-0 to stop", lambda: not is_ready(site.pods()[0]))
    before = identities(site)
    rollout(site)
    time.sleep(30)  # nothing must happen
    assert identities(site)[1:] == before[1:], "a second node stopped"
    site.kubectl("delete", "pod/node-0")


def scale_to_five(site: Installation) -> None:
    before = identities(site)
    scale(site, 5)
    scale(site, 3)
    scale(site, 5)
    assert identities(site)[:3] == before, "scaling restarted a node"
    assert not any(map(restarts, site.pods()[3:])), "a node crashed on its old volume"

    site.replicas = 3
    rollout(site)


def scale_to_one(site: Installation) -> None:
    scale(site, 1)
    scale(site, 3)


def scale_to_zero(site: Installation) -> None:
    site.kubectl("scale", "statefulset/node", "--replicas=0")
    wait_for("the nodes to stop", lambda: not site.pods())
    site.kubectl("scale", "statefulset/node", "--replicas=1")
    wait_for("the advice", lambda: has_logged(site, "node-0", "restore the replica count"))
    site.apply()


def limit_cpu(site: Installation) -> None:
    """Rolls out a tight limit, which stays for later scenarios."""
    site.container = {"/resources/limits/cpu": "100m"}
    site.apply()


def apply_commands(site: Installation, *extra: str) -> None:
    """Switches to "escapement serve", with the workload's task and the given ones."""
    commands = [
        "{task: echo, shell: ':', timeout: 1m}",
        "{task: hello, shell: ':', timeout: 1m}",
        *extra,
    ]
    text = "commands:\n" + "".join(f"  - {command}\n" for command in commands)
    (site.directory / site.manifests / "serve/jobs/commands.conf").write_text(text)
    site.base = "serve"
    site.apply()


def switch_to_serve(site: Installation) -> None:
    apply_commands(site)
    site.settle()
    wait_for("the old worker to stop", lambda: len(site.pods("worker")) == 1)


def edit_commands(site: Installation) -> None:
    switch_to_serve(site)
    before = identities(site) + identities(site, "worker")
    apply_commands(site, "{task: added, shell: ':', timeout: 1m}")
    wait_for("the reload", lambda: site.api("runs", {"task": "added"}))
    wait_for("the new command", lambda: site.api("runs?task=added&state=succeeded")["runs"])
    assert identities(site) + identities(site, "worker") == before, "an edit restarted a pod"


def mistype_commands(site: Installation) -> None:
    def reports_typo() -> bool:
        return "timeuot" in json.dumps(site.api("nodes")["nodes"][1])

    def workers() -> dict[str, bool]:
        return {pod["metadata"]["name"]: is_ready(pod) for pod in site.pods("worker")}

    switch_to_serve(site)
    (old,) = workers()
    apply_commands(site, "{task: added, shell: ':', timeuot: 1m}")

    # With a saved copy, a node and a worker restart.
    site.kubectl("delete", "pod/node-1")
    wait_for("node-1", site.nodes_are_current)
    wait_for("the health problem", reports_typo)
    wait_for("the typo to reach the worker", lambda: has_logged(site, old, "timeuot"))
    send_signal(site, old, "TERM")
    wait_for("the restart", lambda: restarts(site.get("pod", old)) == 1 and workers()[old])

    # Without one, they wait.
    site.kubectl("rollout", "restart", "deployment/worker")
    site.kubectl("delete", "pvc/data-node-2", "pod/node-2")
    wait_for("a new worker", lambda: len(workers()) == 2)
    (new,) = workers().keys() - {old}
    wait_for("the errors", lambda: all(has_logged(site, pod, "timeuot") for pod in (new, "node-2")))
    time.sleep(100)  # longer than the liveness probe tolerates failures
    assert workers() == {old: True, new: False}, "the rollout continued"

    apply_commands(site)
    site.settle()
    wait_for("the reload", lambda: not reports_typo())
    for pod in (new, "node-1", "node-2"):
        assert restarts(site.get("pod", pod)) == 0, f"{pod} crashed"


SCENARIOS = {
    "rollout": Scenario(rollout),
    "evict": Scenario(evict_last),
    "delete-leader": Scenario(delete_leader),
    "crash-leader": Scenario(crash_leader),
    "crash-worker": Scenario(crash_worker),
    "delete-all": Scenario(delete_all, min_ready=0),
    "replace-volume": Scenario(replace_volume),
    "roll-back": Scenario(roll_back),
    "node-down": Scenario(rollout_with_node_down),
    "scale-five": Scenario(scale_to_five, removes=("node-4", "node-3") * 2),
    "scale-one": Scenario(scale_to_one, min_ready=1, removes=("node-2", "node-1")),
    "scale-zero": Scenario(scale_to_zero, min_ready=0),
    "edit-commands": Scenario(edit_commands),
    "typo": Scenario(mistype_commands),
    "cpu-limit": Scenario(limit_cpu, min_ready=0),
}
