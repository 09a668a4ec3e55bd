"""The rule of an edition that a Python worker enforces itself."""

from collections.abc import Mapping

_KNOWN = (2027,)


def check_year(edition: int | None) -> int:
    """Validate a worker's edition, and return its year, or 0 for none."""
    if edition is None:
        return 0
    if not isinstance(edition, int) or edition not in _KNOWN:
        raise ValueError(f"edition must be one of {list(_KNOWN)}, got {edition!r}")
    return edition


def check_timeouts(edition: int, task: str, options: Mapping[str, object]) -> None:
    """Refuse a task whose handler could hold a slot forever, unless that is explicit."""
    unlimited = "timeout" in options and options["timeout"] is None
    limited = any(options.get(name) for name in ("timeout", "heartbeat_timeout", "total_timeout"))
    if edition and not limited and not unlimited:
        raise ValueError(
            f"task {task!r} has no timeout, so hung attempts could fill every slot: pass"
            " timeout, heartbeat_timeout or total_timeout, or timeout=None for no limit"
        )
