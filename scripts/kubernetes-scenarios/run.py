"""Runs operational scenarios against the manifests, on a Kubernetes test cluster.

It creates a namespace and deletes it afterward. Two admission policies named
escapement-*-scenarios stay, for the reason given in rollout-policies.yaml; they apply
only to such namespaces. It needs Python 3.11, kubectl, openssl and synchronized clocks.
Pods must reach the API server, and controllers must use their own service accounts.
"""

import argparse
import os
import tempfile
import time
from collections.abc import Callable
from pathlib import Path

from installation import NODE_PORT, Installation
from scenarios import SCENARIOS, Scenario, apply_commands
from workload import TICK_SCHEDULE, Workload


def nonempty(text: str) -> str:
    # kubectl takes an empty context to mean the current one.
    if not text.strip():
        raise argparse.ArgumentTypeError("must not be empty")
    return text


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    for flag, text in {
        "--context": "kubectl context of the cluster; there is no default",
        "--image": "image built from deploy/Dockerfile, on a base that has a shell",
        "--url": f"URL that reaches node port {NODE_PORT} of the cluster",
    }.items():
        parser.add_argument(flag, required=True, type=nonempty, help=text)
    parser.add_argument(
        "--upgrade-from", nargs=2, metavar=("REVISION", "IMAGE"), help="install this release first"
    )
    parser.add_argument("--serve", action="store_true", help="start with deploy/serve")
    parser.add_argument("--keep", action="store_true", help="keep the namespace")
    parser.add_argument("names", nargs="*", help=f"default: {' '.join(SCENARIOS)}")

    args = parser.parse_args()
    unknown = set(args.names) - set(SCENARIOS)
    if unknown:
        parser.error(f"unknown scenarios: {', '.join(sorted(unknown))}")
    return args


def report(name: str, result: str) -> None:
    print(f"{time.strftime('%T')} {name}: {result} (load {os.getloadavg()[0]:.1f})", flush=True)


def measure(site: Installation, name: str, scenario: Scenario) -> None:
    removed_before = len(site.removals())
    workload = Workload(site)
    try:
        scenario.run(site)
        site.settle()
    finally:
        workload.stop()

    report(name, workload.verify())
    removed = tuple(site.removals()[removed_before:])
    assert removed == scenario.removes, f"{name} removed {removed}"
    assert min(workload.ready_nodes) >= scenario.min_ready, f"{name} stopped too many nodes"


def run(site: Installation, args: argparse.Namespace) -> None:
    if args.upgrade_from:
        site.use_release(*args.upgrade_from)
    apply: Callable[[Installation], None] = apply_commands if args.serve else Installation.apply
    start = time.monotonic()
    apply(site)
    site.settle()
    report("install", f"{time.monotonic() - start:.0f} s, in {site.namespace}")
    site.api("schedules", TICK_SCHEDULE)

    if args.upgrade_from:
        site.manifests = "deploy"
        site.image = args.image
        measure(site, "upgrade", Scenario(apply))
    for name in args.names or SCENARIOS:
        measure(site, name, SCENARIOS[name])


def main() -> None:
    args = parse_arguments()
    with tempfile.TemporaryDirectory() as directory:
        site = Installation(args.context, args.url, args.image, Path(directory))
        try:
            site.create()
            run(site, args)
        finally:
            if not args.keep:
                site.delete()


if __name__ == "__main__":
    main()
