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


def identities(site: Installation) -> list[tuple[str, int]]:
    """Returns a value for each node that changes when the node restarts."""
    return [(pod["metadata"]["uid"], restarts(pod)) for pod in site.pods()]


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
    site.kubectl("exec", leader(site), "--", "sh", "-c", "(sleep 3; kill -QUIT 1) >&- 2>&- &")
    wait_for("the restart", lambda: identities(site) != before)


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
    site.apply()


def limit_cpu(site: Installation) -> None:
    """Rolls out a tight limit, which stays for later scenarios."""
    site.container = {"/resources/limits/cpu": "100m"}
    site.apply()


def apply_commands(site: Installation, *extra: str) -> None:
    """Switches to "escapement serve", with the workload's task and the given ones."""
    commands = ["{task: echo, shell: ':'}", "{task: hello, shell: ':'}", *extra]
    text = "commands:\n" + "".join(f"  - {command}\n" for command in commands)
    (site.directory / "deploy/serve/jobs/commands.conf").write_text(text)
    manifest = site.directory / "deploy/serve/kustomization.yaml"
    protected = manifest.read_text().replace("jobs}}] # or worker-jobs", "worker-jobs}}]")
    manifest.write_text(protected)
    site.base = "deploy/serve"
    site.apply()


def edit_commands(site: Installation) -> None:
    apply_commands(site)
    site.settle()
    before = identities(site)
    apply_commands(site, "{task: added, shell: ':'}")
    site.settle()
    run = site.api("runs", {"task": "added"})["id"]
    wait_for("the new command", lambda: site.api(f"runs/{run}")["state"] == "succeeded")
    assert identities(site) == before, "an edit restarted a node"


def mistype_commands(site: Installation) -> None:
    def reports_typo() -> bool:
        return "timeuot" in json.dumps(site.api("nodes")["nodes"][1])

    apply_commands(site)
    site.settle()
    workers = [pod["metadata"]["name"] for pod in site.pods("worker") if is_ready(pod)]
    apply_commands(site, "{task: added, shell: ':', timeuot: 1m}")
    site.kubectl("delete", "pod", "node-1", *workers)

    wait_for("node-1", site.nodes_are_current)
    assert restarts(site.pods()[1]) == 0, "node-1 crashed"
    wait_for("the health problem", reports_typo)
    wait_for("a worker", lambda: any(map(is_ready, site.pods("worker"))))

    apply_commands(site)
    wait_for("the reload", lambda: not reports_typo())


SCENARIOS = {
    "rollout": Scenario(rollout),
    "evict": Scenario(evict_last),
    "delete-leader": Scenario(delete_leader),
    "crash-leader": Scenario(crash_leader),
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
