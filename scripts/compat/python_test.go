package main

import (
	"io/fs"
	"testing"
	"testing/fstest"
)

func TestPythonAPI_ReportsOnlyBreaks(t *testing.T) {
	files := map[string]string{
		pythonPackage + "/__init__.py": "from ._impl import Busy, Client, Codec, Options\n__all__ = ['Busy', 'Client', 'Codec', 'Options']",
		pythonPackage + "/testing.py":  "__all__ = ['run']\ndef run(): ...",
		pythonPackage + "/_impl.py": `
class Error(Exception):
    def __init__(self): self.code = 1
class Busy(Error): ...
class Codec(Protocol):
    def encode(self): ...
class _Common(TypedDict, total=False):
    tenant: str
class Options(_Common, total=False): ...
class Client:
    def wait(self, run_id, /, first=1, second=2, *, limit=30, **options): ...
    def _hidden(self): ...
`,
	}
	compare := func(released, current fs.FS) ([]string, error) {
		return comparePythonAPI(t.Context(), released, current)
	}
	testMutations(t, files, compare, []mutation{
		{"new keyword", "limit=30", "more=0, limit=30", ""},
		{"new option", "tenant: str", "tenant: str; key: str", ""},
		{"private module", "_impl", "_moved", ""},
		{"new method", "_hidden", "shown", ""},
		{"positional-only name", "run_id", "key", ""},
		{"export", "'Client', ", "", "escapement.Client: removed"},
		{"public module", "testing", "fakes", "escapement.testing.run: removed"},
		{"default", "=30", "=60", "wait(limit) default: changed from 30 to 60"},
		{"default in a marker", "=30", "=_options.Default(30)", "wait(limit) default: changed from 30 to _options.Default(30)"},
		{"keyword", "limit", "timeout", "wait(limit) default: removed"},
		{"order", "first=1, second=2", "second=2, first=1", "wait(first) position: changed"},
		{"required parameter", "limit=30", "more, limit=30", "required parameters: changed"},
		{"options", ", **options", "", "wait(**): removed"},
		{"async", "def wait", "async def wait", "to async function"},
		{"base class", "Busy(Error)", "Busy(Exception)", "Busy base Error: removed"},
		{"inherited attribute", "self.code", "self.kind", "Busy.code: removed"},
		{"inherited option", "tenant", "owner", "Options.tenant: removed"},
		{"protocol method", "def encode", "def close(self): ...\n    def encode", "Codec required members: changed"},
	})
}

func TestPythonAPI_SkipsReleaseWithoutPackage(t *testing.T) {
	breaks, err := comparePythonAPI(t.Context(), fstest.MapFS{}, fstest.MapFS{})
	if len(breaks) > 0 || err != nil {
		t.Errorf("got %v, %v; want nothing", breaks, err)
	}
}
