"""How many runs to request beyond the free slots."""

_SMOOTHING = 16  # time constant of the moving averages, in samples
_MAX_RUNS = 512

# Seconds of work per slot: a margin beyond two commits, and a limit that is well below the
# time for which a run may wait for a slot.
_MARGIN = 0.005
_MAX_AHEAD = 0.05


class Prefetch:
    """Keeps slots busy with short runs while results are committed, as the Go worker does."""

    def __init__(self, slots: int, enabled: bool) -> None:
        self.enabled = enabled
        """False if runs have a single attempt: a crash would fail those that never started."""
        self._slots = slots
        self._typical = 0.0  # seconds for which an attempt holds its slot
        self._commit = 0.0

    def measure(self, took: float) -> None:
        self._typical += (took - self._typical) / _SMOOTHING if self._typical else took

    def measure_commit(self, took: float) -> None:
        self._commit += (took - self._commit) / _SMOOTHING

    def collapse(self) -> None:
        """Stop until attempts are short again. The average omits those still running."""
        self._typical = max(self._typical, 2 * self._slots * _MAX_AHEAD)

    def runs(self) -> int:
        if not self.enabled or not self._typical:
            return 0
        ahead = min(_MARGIN + 2 * self._commit, _MAX_AHEAD)
        return min(int(self._slots * ahead / self._typical), _MAX_RUNS)
