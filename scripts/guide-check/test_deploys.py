"""Setups from docs/deployment.md and docs/changing.md. Never adapt one to a new build."""

import json

from comparison import taught
from deployment import USER, Deployment


def commands(task: str, shell: str) -> str:
    return json.dumps({"commands": [{"task": task, "shell": shell, "user": USER}]})


@taught(since="ccd718cc")
def test_standby_takes_over(d: Deployment) -> None:
    d.write("commands.conf", commands("greet", "echo hello"))
    flags = ("--standby", "--data-dir", f"{d.dir}/data", "--commands", f"{d.dir}/commands.conf")
    d.serve(*flags)
    d.query("queues", "pause", "default")
    earlier = d.query("runs", "enqueue", "greet")["id"]

    new = d.next_release("new")
    new.serve(*flags)
    forwarded = new.query("runs", "enqueue", "greet")["id"]
    d.query("runs", "show", forwarded)
    d.stop_node()

    new.query("queues", "resume", "default")
    for run in (earlier, forwarded):
        new.observe("runs", "wait", run)


@taught(since="ccd718cc")
def test_aborted_deploy_leaves_the_old_release_working(d: Deployment) -> None:
    d.write("commands.conf", commands("greet", "echo hello"))
    flags = ("--standby", "--data-dir", f"{d.dir}/data", "--commands", f"{d.dir}/commands.conf")
    d.serve(*flags)

    new = d.next_release("new")
    new.serve(*flags)
    forwarded = new.query("runs", "enqueue", "greet")["id"]
    new.stop_node()
    d.observe("runs", "wait", forwarded)

    d.stop_node()
    d.serve()
    d.observe("runs", "wait", d.query("runs", "enqueue", "greet")["id"])


@taught(since="ccd718cc")
def test_accepted_findings_keep_their_names(d: Deployment) -> None:
    d.write("commands.conf", commands("greet", "echo hello"))
    d.serve("--commands", "commands.conf", "--console-allow-backup")
    d.query("runs", "enqueue", "greet", "--in", "1h")
    d.query("backup", "release.backup")
    d.write("next.conf", commands("other", "true"))
    check = ("serve", "--commands", "next.conf", "--check", "release.backup")
    [finding] = d.query(*check, code=1)["findings"]

    d.upgrade_node()
    d.observe(*check, code=1)
    d.observe(*check, "--check-accept", finding["name"])


@taught(since="ccd718cc")
def test_command_gets_the_local_time_of_its_tick(d: Deployment) -> None:
    d.write("commands.conf", commands("bill", f"echo $ESCAPEMENT_TICK_TIME >>{d.dir}/ticks"))
    schedule = {"id": "bill", "task": "bill", "cron": "0 0 1 1 *", "zone": "Asia/Tokyo"}
    d.write("schedules.yaml", json.dumps({"schedules": [schedule]}))
    d.serve("--commands", "commands.conf", "--schedules", "schedules.yaml")
    d.query("queues", "pause", "default")
    pending = d.query("schedules", "run", "bill")["id"]

    d.upgrade_node()
    d.query("queues", "resume", "default")
    d.observe("runs", "wait", pending)
    d.observe("runs", "wait", d.query("schedules", "run", "bill")["id"])
    assert [tick[-6:] for tick in d.read("ticks").split()] == ["+09:00", "+09:00"]


@taught(since="d1b01c80")
def test_stored_runs_are_changed(d: Deployment) -> None:
    d.write("commands.conf", commands("greet", "echo hello"))
    d.serve("--commands", "commands.conf")
    d.query("queues", "pause", "default")
    runs = [d.query("runs", "enqueue", "greet", "--timeout", "1m")["id"] for _ in range(2)]
    d.query("runs", "change", runs[0], "--timeout", "2m")

    d.upgrade_node()
    change = ("runs", "change", "--task", "greet", "--attempts", "3")
    d.observe(*change, "--dry-run")
    d.observe(*change, "--yes")
    d.query("queues", "resume", "default")
    for run in runs:
        d.observe("runs", "wait", run)


@taught(since="d1b01c80")
def test_queues_are_listed_in_pages(d: Deployment) -> None:
    d.write("commands.conf", commands("greet", "echo hello"))
    d.serve("--commands", "commands.conf", "--without-overtaking")
    for queue in ("mail/acme", "mail/globex", "reports"):
        d.query("queues", "set", queue, "--limit", "2")

    d.upgrade_node()
    d.observe("queues", "list", "--prefix", "mail/", "--limit", "1")
    d.observe("queues", "list", "--prefix", "mail/", "--after", "mail/acme")
    d.observe("schedules", "follow", "greet", "--dry-run")
