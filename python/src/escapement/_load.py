"""Scores the load of the worker's machine, as internal/load does for Go workers."""

from __future__ import annotations

import dataclasses
import math
import os
import re
from pathlib import Path, PurePosixPath

from . import _pb as pb

_IGNORE_VARIABLE = "TEST_ESCAPEMENT_IGNORE_LOAD"

# The score falls from 100 to 10 between these fractions.
_PRESSURE = (0.40, 0.95)  # of the time in which tasks wait for a CPU
_USAGE = (0.85, 0.97)  # of memory that cannot be reclaimed

_SMOOTHING = 5.0  # seconds; time constant of the average CPU pressure
_MIN_INTERVAL = 0.5  # seconds; the kernel's counters are too coarse for less
_TICKS_PER_SECOND = 100
_BUSY_COLUMNS = (1, 2, 3, 6, 7, 8)  # user, nice, system, irq, softirq, steal
_MEMORY_FILES = (
    ("memory.max", "memory.current", ""),
    ("memory.high", "memory.current", ""),  # above it, the kernel throttles allocations
    ("memory.limit_in_bytes", "memory.usage_in_bytes", "total_"),
)


@dataclasses.dataclass
class _Counters:
    """The totals, in seconds, from which CPU pressure is derived."""

    scope: str  # the cgroup or CPU list that they cover
    stalled: float  # 0 without pressure stall information
    throttled: float | None = None  # whole periods; None without a quota
    throttled_cpu: float = 0  # summed over all CPUs
    cpus: float = 0  # that the process may use
    own_busy: float = 0
    all_busy: float = 0
    runnable: int = 0  # tasks at this moment, except the reader

    def pressure_since(self, before: _Counters, seconds: float) -> float:
        stalled = (self.stalled - before.stalled) / seconds
        if self.throttled is not None and before.throttled is not None:
            if self.stalled:  # stalls include throttling
                return stalled
            bounds = (self.throttled - before.throttled, self.throttled_cpu - before.throttled_cpu)
            return min(bounds) / seconds

        # The kernel averages stalls over all busy CPUs. Only those that the process may
        # use count, and no more of them can be contended than are busy.
        own_busy = (self.own_busy - before.own_busy) / seconds
        all_busy = (self.all_busy - before.all_busy) / seconds
        contended = stalled * all_busy if self.stalled else self.runnable - all_busy
        return min(contended, own_busy) / max(self.cpus, 1)


class Monitor:
    """Reads Linux's /proc and cgroup files. A missing or malformed one lowers no score."""

    def __init__(self, root: Path = Path("/")) -> None:
        self._proc = root / "proc"
        self._cpu_dirs = _cgroup_dirs(root, "cpu")
        self._memory_dirs = _cgroup_dirs(root, "memory")
        self._before: _Counters | None = None
        self._at = -math.inf
        self._pressure = 0.0
        self._report = pb.Ping()

    def describe(self, ping: pb.Ping) -> None:
        """Add the latest sample to a heartbeat. It reads no file."""
        ping.MergeFrom(self._report)

    def sample(self, now: float) -> None:
        """Measure the load. Calls must not overlap."""
        if os.environ.get(_IGNORE_VARIABLE):
            self._report = pb.Ping(health=100)
            return

        self._update_pressure(now)
        used, available = self._read_memory()
        health, cause = min(
            (100, ""),
            (_score(self._pressure, *_PRESSURE), "cpu"),
            (_score(used / max(used + available, 1), *_USAGE), "memory"),
        )
        self._report = pb.Ping(
            health=health, health_cause=cause, memory_used=used, memory_available=available
        )

    def _update_pressure(self, now: float) -> None:
        seconds = now - self._at
        if seconds < _MIN_INTERVAL:
            return
        counters = self._read_cpu()
        if self._before and self._before.scope == counters.scope:
            pressure = min(max(counters.pressure_since(self._before, seconds), 0), 1)
            self._pressure += (pressure - self._pressure) * (1 - math.exp(-seconds / _SMOOTHING))
        self._at, self._before = now, counters

    def _read_cpu(self) -> _Counters:
        """Return the counters of the cgroup with the lowest quota, or else the machine's."""
        counters = self._read_machine_cpu()
        for group in self._cpu_dirs:
            limit = _words(group / "cpu.max")
            if not limit:  # version 1
                limit = _words(group / "cpu.cfs_quota_us") + _words(group / "cpu.cfs_period_us")
            quota, period = _number(limit, 0), _number(limit, 1)
            if 0 < quota < counters.cpus * period:
                stat = _words(group / "cpu.stat")
                periods = _value(stat, "nr_throttled") * period / 1e6
                micros = _value(stat, "throttled_usec") or _value(stat, "throttled_time") / 1e3
                counters = _Counters(
                    scope=str(group),
                    stalled=_value(_words(group / "cpu.pressure"), "total") / 1e6,
                    throttled=periods,
                    throttled_cpu=micros / 1e6 or periods,
                    cpus=quota / period,
                )
        return counters

    def _read_machine_cpu(self) -> _Counters:
        allowed = _after(_words(self._proc / "self/status"), "Cpus_allowed_list:")
        spans = [span.split("-") for span in allowed.split(",")]
        counters = _Counters(allowed, _value(_words(self._proc / "pressure/cpu"), "total") / 1e6)
        for line in _text(self._proc / "stat").splitlines():
            if line.startswith("procs_running"):
                counters.runnable = _number(line.split(), 1) - 1
            if not re.match(r"cpu\d", line):
                continue

            row = line.removeprefix("cpu").split()
            cpu = _number(row, 0)
            busy = sum(_number(row, column) for column in _BUSY_COLUMNS) / _TICKS_PER_SECOND
            counters.all_busy += busy
            if not allowed or any(_number(s, 0) <= cpu <= _number(s, -1) for s in spans):
                counters.cpus += 1
                counters.own_busy += busy
        return counters

    def _read_memory(self) -> tuple[int, int]:
        """Return the bytes used within the innermost limit, and the fewest available in any."""
        info = _words(self._proc / "meminfo")
        total, available = 1024 * _value(info, "MemTotal:"), 1024 * _value(info, "MemAvailable:")
        if available == 0 and _after(info, "MemAvailable:") != "0":
            return 0, 0

        available = min(available + self._reclaimable_zfs_cache(), total)
        used = total - available
        for group in reversed(self._memory_dirs):
            for limit_file, usage_file, prefix in _MEMORY_FILES:
                limit = _number(_words(group / limit_file), 0)
                if not 0 < limit < total:
                    continue
                stat = _words(group / "memory.stat")
                cache = sum(_value(stat, prefix + key) for key in ("active_file", "inactive_file"))
                cache += _value(stat, "slab_reclaimable")
                # Version 1 has only the total of kernel memory, mostly such caches if large.
                cache += _number(_words(group / "memory.kmem.usage_in_bytes"), 0)
                used = max(_number(_words(group / usage_file), 0) - cache, 0)
                available = min(available, max(limit - used, 0))
        return used, available

    def _reclaimable_zfs_cache(self) -> int:
        """Return the bytes by which the ARC can shrink. MemAvailable omits them."""
        rows = _words(self._proc / "spl/kstat/zfs/arcstats")  # of name, type and value
        if "size" not in rows or "c_min" not in rows:
            return 0
        size, floor = (_number(rows, rows.index(name) + 2) for name in ("size", "c_min"))
        return max(size - floor, 0)


def _score(value: float, good: float, bad: float) -> int:
    return int(100 - 90 * min(max((value - good) / (bad - good), 0), 1))


def _cgroup_dirs(root: Path, controller: str) -> list[Path]:
    """Return the directories of the process's cgroup, and then of its visible ancestors."""
    groups = re.findall(r"(?m)^\d+:([^:\n]*):(.*)$", _text(root / "proc/self/cgroup"))
    mounts = re.findall(
        r"(?m)^(?:\S+ ){3}(\S+) (\S+) .*- (cgroup2?) \S+ (\S+)$",
        _text(root / "proc/self/mountinfo"),
    )
    found: list[Path] = []
    for controllers, group in groups:
        for subtree, mount_point, kind, options in mounts:
            unified = kind == "cgroup2" and not controllers
            legacy = controller in controllers.split(",") and controller in options.split(",")
            if (unified or legacy) and PurePosixPath(group).is_relative_to(_unescape(subtree)):
                own = PurePosixPath(group).relative_to(_unescape(subtree))
                top = root / _unescape(mount_point).lstrip("/")
                found += [top / directory for directory in (own, *own.parents)]
    return found


def _unescape(path: str) -> str:
    return re.sub(r"\\([0-7]{3})", lambda match: chr(int(match[1], 8)), path)


def _text(file: Path) -> str:
    try:
        return os.fsdecode(file.read_bytes())
    except (OSError, ValueError):
        return ""


def _words(file: Path) -> list[str]:
    return _text(file).replace("=", " ").split()


def _after(words: list[str], key: str) -> str:
    return words[words.index(key) + 1] if key in words[:-1] else ""


def _value(words: list[str], key: str) -> int:
    return _number([_after(words, key)], 0)


def _number(words: list[str], index: int) -> int:
    """Return 0 for anything but a plausible count, such as the limits "max" and "-1"."""
    valid = index < len(words) and re.fullmatch(r"[0-9]{1,16}", words[index])
    return int(words[index]) if valid else 0
