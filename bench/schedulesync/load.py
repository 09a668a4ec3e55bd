"""Sets the schedules of main.go. Arguments: ADDRESS COUNT OUTCOME ZONE..."""

import sys

import escapement

address, count, want, *zones = sys.argv[1:]


def spec(i: int) -> escapement.ScheduleSpec:
    return escapement.ScheduleSpec(
        f"digest-{i}",
        "digest",
        {"account": i, "address": f"user{i}@example.com"},
        cron=f"{i % 60} {i // 60 % 24} * * *",
        zone=zones[i // 10 % len(zones)],
        tenant=f"t{i // 10}",
    )


with escapement.Client(address) as client:
    for result in client.schedules.set_each(map(spec, range(int(count)))):
        if result.outcome != want:
            sys.exit(f"got {result}, want {want}")
