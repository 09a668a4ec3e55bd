package scheduler_test

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"
	"unsafe"
	"weak"

	"github.com/google/go-cmp/cmp"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/bridge"
	"github.com/escapement-go/scheduler/internal/edition"
	"github.com/escapement-go/scheduler/store"
)

var internals = bridge.Of[*scheduler.Scheduler, scheduler.Option, scheduler.Call, scheduler.RunFilter, scheduler.Run]()

// randomCallOptions returns mostly the options that a call keeps beside its task's settings.
func randomCallOptions(rng *rand.Rand) (opts []scheduler.RunOption) {
	name := func() string {
		if rng.IntN(40) == 0 {
			return []string{"", "\x00", scheduler.AnyTenant, store.Locks, strings.Repeat("x", 256)}[rng.IntN(5)]
		}
		return []string{"a", "b", "größe", strings.Repeat("x", 255)}[rng.IntN(4)]
	}
	for range rng.IntN(4) {
		all := []scheduler.RunOption{scheduler.Key(name()), scheduler.ForTenant(name()), scheduler.Unique(name()), scheduler.Meta(name(), name())}
		if rng.IntN(6) == 0 {
			all = []scheduler.RunOption{
				scheduler.Debounce(name(), time.Second), scheduler.DebounceMaxDelay(time.Hour), scheduler.In(time.Second),
				scheduler.UniquePerTenant(), scheduler.AtMostOnce(), scheduler.Requires("region", name()),
			}
		}
		opts = append(opts, all[rng.IntN(len(all))])
	}
	return opts
}

func TestCall_FastPathMatchesGeneralPath(t *testing.T) {
	// Repeating this option changes nothing, but takes a list of options to the general path.
	timeout := scheduler.Timeout(time.Minute)
	const rounds, maxPayload = 1000, 800

	accepted := 0
	for seed := range uint64(rounds) {
		rng := rand.New(rand.NewPCG(seed, 0))
		first := scheduler.NewJob[int]("mail", randomCallOptions(rng)...).With(1, timeout)
		fast, general := []scheduler.Call{first}, []scheduler.Call{first}
		for i := range 4 { // deriving several calls from one exposes any change to what they share
			from, opts := rng.IntN(i+1), randomCallOptions(rng)
			fast = append(fast, fast[from].With(opts...))
			general = append(general, general[from].With(append(slices.Clip(opts), timeout)...))
		}

		got, gotErr := internals.Calls(t.Context(), nil, edition.None, fast, maxPayload, false)
		want, wantErr := internals.Calls(t.Context(), nil, edition.None, general, maxPayload, false)
		if fmt.Sprint(gotErr) != fmt.Sprint(wantErr) {
			t.Fatalf("seed %d: got error %v, want %v", seed, gotErr, wantErr)
		}
		if !reflect.DeepEqual(want, got) {
			t.Fatalf("seed %d: command (-general +fast):\n%s", seed, cmp.Diff(want, got))
		}
		if gotErr == nil {
			accepted++
		}
	}
	if accepted < rounds/3 || accepted == rounds {
		t.Errorf("%d of %d batches were valid, want a mix", accepted, rounds)
	}
}

func TestTask_KeepsNoTenant(t *testing.T) {
	task := scheduler.NewJob[int]("mail")
	e, err := internals.Calls(t.Context(), nil, edition.None, []scheduler.Call{task.With(1, scheduler.ForTenant("acme"))}, 100, false)
	if err != nil {
		t.Fatal(err)
	}
	options := weak.Make(&e.Specs[0][0])
	runtime.GC()
	if options.Value() != nil {
		t.Error("the task retains the options of a tenant's call")
	}
	runtime.KeepAlive(task)
}

func TestCall_CopiesItsTenant(t *testing.T) {
	buf := []byte("acme")
	call := scheduler.NewJob[int]("mail").With(1, scheduler.ForTenant(unsafe.String(&buf[0], len(buf))))
	copy(buf, "next")

	e, err := internals.Calls(t.Context(), nil, edition.None, []scheduler.Call{call}, 100, false)
	if err != nil {
		t.Fatal(err)
	}
	if specs, err := e.ReadSpecs(); err != nil || specs[0].Tenant != "acme" {
		t.Errorf("got options %q, %v; want the tenant acme", e.Specs, err)
	}
}

// A decoded spec caches its encoding, which store.Spec.Encode would embed in the new one.
func TestCall_StoresNoEarlierEncoding(t *testing.T) {
	encodeFor := func(tenant string) []byte { return (&store.Spec{Task: "mail", Tenant: tenant}).Encode() }
	decoded, err := new(store.Specs).Intern(encodeFor("acme"))
	if err != nil {
		t.Fatal(err)
	}
	call := internals.Call(decoded, new(store.NewRun))

	e, err := internals.Calls(t.Context(), nil, edition.None, []scheduler.Call{call, call.With(scheduler.ForTenant("globex"))}, 100, false)
	if err != nil {
		t.Fatal(err)
	}
	if want := [][]byte{encodeFor("acme"), encodeFor("globex")}; !reflect.DeepEqual(e.Specs, want) {
		t.Errorf("got options %q, want %q", e.Specs, want)
	}
}
