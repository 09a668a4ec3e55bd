"""Keeps gRPC's fork handlers out of a worker's process.

In each fork, they restart gRPC's threads on the state of the calls in progress, and a worker
always has one. The fork can then deadlock or abort before it runs any Python code. gRPC
installs them for the whole process at its first use, unless a variable turns them off.
"""

import functools
import inspect
import logging
import os
import sys
from typing import NoReturn

import grpc

from . import _fork
from ._errors import Error

_VARIABLE = "GRPC_ENABLE_FORK_SUPPORT"
_FALSE = ("0", "f", "false", "n", "no")

_enabled: bool | None = None  # None until this package first uses gRPC


def note_use() -> None:
    """Record that a channel is about to be opened, which makes the setting final."""
    global _enabled
    if _enabled is None:
        _enabled = os.environ.get(_VARIABLE, "").lower() not in _FALSE
        if not _enabled:
            _fork.disable_in_forks()


def disable_if_unneeded(has_tls: bool) -> None:
    """Initialize gRPC without fork handlers, unless the program may use it in its forks."""
    if sys.platform == "win32" or _enabled is not None or _VARIABLE in os.environ:
        return
    for_credentials = 1 if has_tls else 0
    if len(_other_importers()) > for_credentials:
        return

    os.environ[_VARIABLE] = "0"
    try:
        note_use()
        grpc.insecure_channel("localhost:0").close()  # a channel connects only for a call
    finally:
        os.environ.pop(_VARIABLE, None)  # other programs must not inherit it
    os.register_at_fork(after_in_child=_refuse_channels)


@functools.cache
def warn_if_enabled() -> None:
    """Log, once, that a handler's forks are at risk."""
    if _enabled:
        logging.getLogger("escapement").warning(
            "a handler forked while gRPC's fork handlers are installed, which can crash the "
            'fork; use multiprocessing.get_context("spawn"), or set %s=0 if no other library '
            "uses gRPC in a fork",
            _VARIABLE,
        )


def _other_importers() -> set[int]:
    """Return the identities of the program's modules that have imported grpc."""
    return {
        id(module)  # the main module may have two names
        for name, module in sys.modules.copy().items()
        if name.partition(".")[0] not in ("grpc", "escapement")
        and inspect.getattr_static(module, "grpc", None) is grpc  # loads no lazy module
    }


def _refuse_channels() -> None:
    """Fail in a fork instead of hanging: without gRPC's threads, not even a deadline passes."""

    def refuse(*_args: object, **_kwargs: object) -> NoReturn:
        raise Error(
            "gRPC cannot work in this fork of a worker; import the library that uses it before "
            'the worker starts, or use multiprocessing.get_context("spawn")',
            "forked",
        )

    for module in (grpc, grpc.aio):
        vars(module).update(insecure_channel=refuse, secure_channel=refuse)
