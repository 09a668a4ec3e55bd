"""Setups from docs/sites.md. Add new ones; never adapt one to a new build."""

from comparison import taught
from deployment import Deployment
from test_serve import FAIL, GREET, REPORT, YEARLY, run, write_commands, write_list

IN_BERLIN = ("--requires", "site=berlin")
PAY = {"task": "pay", "shell": "echo paid", "at_most_once": True}


def attach_site(hub: Deployment, *site_flags: str) -> Deployment:
    (hub.dir / "sites").mkdir()
    write_list(hub, "sites/default.yaml", "schedules", [YEARLY])
    hub.serve("--accept-sites", "--site-schedules", "sites/")

    site = hub.neighbor("berlin")
    write_commands(site, GREET, FAIL, PAY)
    link = ("--hub", hub.env["SCHEDULER"], "--site", "berlin")
    site.serve(*link, "--commands", "commands.conf", *site_flags)
    site.await_listed("yearly", "schedules", "list")
    hub.await_listed("greet", "nodes", "workers")
    return site


@taught(since="3dd86e94")
def test_delegated_runs(hub: Deployment) -> None:
    site = attach_site(hub)

    def delegate() -> None:
        run_id = run(hub, "greet", *IN_BERLIN)
        hub.await_listed("hello", "runs", "logs", run_id)
        site.observe("runs", "show", run_id)
        run(hub, "pay", "--requires", "site")
        run(hub, "fail", *IN_BERLIN, code=1)

    hub.upgrade_node()
    delegate()
    site.upgrade_node()
    delegate()


@taught(since="3dd86e94")
def test_run_waits_at_the_site_through_both_upgrades(hub: Deployment) -> None:
    site = attach_site(hub)
    run(hub, "greet", *IN_BERLIN)
    site.query("queues", "pause", "default")
    pending = hub.query("runs", "enqueue", "pay", *IN_BERLIN)["id"]
    site.await_listed(pending, "runs", "list")

    hub.upgrade_node()
    hub.stop_node()
    site.upgrade_node()
    site.query("queues", "resume", "default")
    site.observe("runs", "wait", pending)
    hub.serve()
    hub.observe("runs", "wait", pending)


@taught(since="3dd86e94")
def test_schedule_files_keep_local_pauses(hub: Deployment) -> None:
    site = attach_site(hub)
    site.query("schedules", "pause", "yearly")

    hub.upgrade_node()
    write_list(hub, "sites/default.yaml", "schedules", [YEARLY, REPORT])
    site.await_listed("report", "schedules", "list")
    site.observe("schedules", "list")

    site.upgrade_node()
    write_list(hub, "sites/berlin.yaml", "schedules", [YEARLY])
    site.until("the removal", lambda: site.cli("schedules", "show", "report").returncode == 3)
    assert site.observe("schedules", "show", "yearly")["paused"]


@taught(since="73b42ea4")
def test_site_is_operated_from_the_hub(hub: Deployment) -> None:
    site = attach_site(hub, "--hub-access", "operate")
    run_id = run(site, "greet")

    def operate() -> None:
        hub.await_listed("yearly", "--site", "berlin", "schedules", "list")
        hub.query("--site", "berlin", "schedules", "pause", "yearly")
        assert site.observe("schedules", "show", "yearly")["paused"]
        hub.query("--site", "berlin", "schedules", "resume", "yearly")
        hub.observe("--site", "berlin", "runs", "show", run_id)
        assert "hello" in hub.cli("--site", "berlin", "runs", "logs", run_id).stdout

    hub.upgrade_node()
    operate()
    site.upgrade_node()
    operate()


@taught(since="73b42ea4")
def test_broadcast_and_steps_at_sites(hub: Deployment) -> None:
    site = attach_site(hub)
    in_berlin = {"task": "greet", "requires": {"site": "berlin"}}
    steps = [{"name": "send", **in_berlin}, {"name": "receive", "needs": ["send"], **in_berlin}]
    write_list(
        hub,
        "schedules.yaml",
        "schedules",
        [
            {**YEARLY, "id": "restock", **in_berlin},
            {"id": "transfer", "cron": "0 7 1 1 *", "steps": steps},
        ],
    )
    hub.stop_node()
    hub.serve("--accept-sites", "--site-schedules", "sites/", "--schedules", "schedules.yaml")
    hub.await_listed("transfer", "schedules", "list")

    def delegate() -> None:
        everywhere = ("--requires", "site", "--broadcast", "fail_if_lost", "--expire-after", "12h")
        run(hub, "greet", *everywhere)
        for schedule in ("restock", "transfer"):
            hub.observe("runs", "wait", hub.query("schedules", "run", schedule)["id"])

    hub.upgrade_node()
    delegate()
    site.upgrade_node()
    delegate()


@taught(since="73b42ea4")
def test_site_returns_to_the_default_schedules(hub: Deployment) -> None:
    site = attach_site(hub)
    write_list(hub, "sites/berlin.yaml", "schedules", [YEARLY, REPORT])
    site.await_listed("report", "schedules", "list")

    hub.upgrade_node()
    site.upgrade_node()
    write_list(hub, "sites/default.yaml", "schedules", [{**YEARLY, "paused": True}])
    (hub.dir / "sites/berlin.yaml").rename(hub.dir / "sites/berlin.default")
    site.until("the removal", lambda: site.cli("schedules", "show", "report").returncode == 3)
    site.until("the pause", lambda: site.query("schedules", "show", "yearly").get("paused"))
    site.observe("schedules", "list")
