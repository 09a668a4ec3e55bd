"""How a child process finds the handlers of the worker's program.

The child imports the main module under another name, as multiprocessing's spawn method
does, and the modules whose import registered a handler. That repeats the registrations,
including those of closures. Any other handler must be pickled.
"""

from __future__ import annotations

import collections
import dataclasses
import importlib
import importlib.util
import inspect
import logging
import sys
import types
from collections.abc import Mapping
from pathlib import Path
from typing import Any, NamedTuple

from . import _log_capture
from ._invoker import Handler

GUARD = '`if __name__ == "__main__":`'

_MAIN, _CHILD_MAIN = "__main__", "__mp_main__"


class Site(NamedTuple):
    """Identifies a registration in every process that repeats it."""

    module: str  # the one being imported at the time
    task: str
    function: str
    number: int  # tells apart the workers of one module


class Registration(NamedTuple):
    site: Site
    handler: Handler
    needs_main: bool


_counts: collections.Counter[tuple[str, str, str]] = collections.Counter()
_repeated: dict[Site, Handler] | None = None  # set only in a child


def register(task: str, function: Handler, handler: Handler) -> Registration:
    """Record that function, which the worker calls as handler, is isolated."""
    callers, frame = [], inspect.currentframe()
    while frame:
        name = frame.f_globals.get("__name__", _MAIN)
        if name.partition(".")[0] != __package__:
            callers.append(_MAIN if name == _CHILD_MAIN else name)
        if frame.f_code.co_name == "<module>":
            break
        frame = frame.f_back
    module = callers[-1] if frame and callers else _MAIN

    key = (module, task, getattr(function, "__qualname__", type(function).__qualname__))
    _counts[key] += 1
    site = Site(*key, _counts[key])
    if _repeated is not None:
        _repeated[site] = handler
    needs_main = _MAIN in (*callers[:1], getattr(function, "__module__", None))
    return Registration(site, handler, needs_main)


def unavailable(task: str, error: Exception) -> str:
    """Explain why a child has no handler for a task."""
    return (
        f"importing the program does not register task {task!r}, and its handler cannot be "
        f"pickled ({error}). Define the handler at the top level of a module or script file, "
        f'outside {GUARD}, or pass isolation="thread"'
    )


def importing_for_multiprocessing() -> bool:
    """Report whether a spawn or forkserver child is importing the main module."""
    module = sys.modules.get("multiprocessing.process")
    return bool(module and getattr(module.current_process(), "_inheriting", False))


@dataclasses.dataclass
class Program:
    """What a child needs to load a worker's handlers."""

    worker: str
    sites: list[Site]
    argv: list[str]
    main_module: str | None
    main_path: str | None
    log_levels: dict[str, int]
    capture_logs: bool | None

    @classmethod
    def describe(cls, worker: str, registrations: Mapping[str, Registration]) -> Program:
        main = sys.modules[_MAIN]
        name, path = getattr(main.__spec__, "name", None), getattr(main, "__file__", None)
        if name and name.rpartition(".")[2] == _MAIN:  # such modules rarely have a guard
            if not any(r.needs_main for r in registrations.values()):
                name = path = None
        elif not name and not (path and Path(path).is_file()):  # such as "<stdin>"
            path = None

        loggers = [logging.root, *logging.root.manager.loggerDict.copy().values()]
        levels = {x.name: x.level for x in loggers if isinstance(x, logging.Logger)}
        sites = [r.site for r in registrations.values()]
        return cls(worker, sites, sys.argv, name, path, levels, _log_capture.child_setting())

    def import_main(self) -> None:
        """In a child, execute the main module. Its guarded part is skipped."""
        global _repeated
        _repeated, sys.argv = {}, self.argv
        main, code = types.ModuleType(_CHILD_MAIN), None
        if self.main_module:
            spec: Any = importlib.util.find_spec(self.main_module)
            code = spec.loader.get_code(spec.name)
            main.__spec__, main.__package__ = spec, spec.parent
        elif self.main_path:
            code = compile(
                Path(self.main_path).read_bytes(), self.main_path, "exec", dont_inherit=True
            )
        if code:
            main.__file__ = self.main_path
            sys.modules[_MAIN] = sys.modules[_CHILD_MAIN] = main
            exec(code, vars(main))

    def import_handlers(self) -> dict[str, Handler]:
        """In a child, return the handlers that imports register, by task."""
        for site in self.sites:
            importlib.import_module(site.module)
        found = _repeated or {}
        return {site.task: found[site] for site in self.sites if site in found}

    def set_log_levels(self) -> None:
        """In a child, apply the worker's levels, which the guarded part may have set."""
        for name, level in self.log_levels.items():
            if level or name == logging.root.name:
                logging.getLogger(name).setLevel(level)
