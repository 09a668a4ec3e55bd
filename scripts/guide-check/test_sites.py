"""Setups from docs/sites.md. Add new ones; never adapt one to a new build."""

from comparison import taught
from deployment import Deployment
from test_serve import FAIL, GREET, REPORT, YEARLY, run, write_commands, write_list

IN_BERLIN = ("--requires", "site=berlin")
PAY = {"task": "pay", "shell": "echo paid", "at_most_once": True}


def attach_site(hub: Deployment) -> Deployment:
    (hub.dir / "sites").mkdir()
    write_list(hub, "sites/default.yaml", "schedules", [YEARLY])
    hub.serve("--accept-sites", "--site-schedules", "sites/")

    site = hub.neighbor("berlin")
    write_commands(site, GREET, FAIL, PAY)
    site.serve("--hub", hub.env["SCHEDULER"], "--site", "berlin", "--commands", "commands.conf")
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
