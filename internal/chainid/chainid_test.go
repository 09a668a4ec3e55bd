package chainid_test

import (
	"testing"
	"time"

	"github.com/escapement-go/scheduler/internal/chainid"
	"github.com/escapement-go/scheduler/store"
)

var start = time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)

func idAt(d time.Duration) store.RunID { return store.NewRunID(start.Add(d), store.Entropy(0, 42)) }

func TestNext_AscendsAndKeepsTagDespiteClockSkew(t *testing.T) {
	origin := idAt(0)
	current := chainid.Next(origin, origin, idAt(time.Second))
	for i := range 10_000 { // more than the counter of one millisecond holds
		next := chainid.Next(origin, current, idAt(time.Duration(i%2)*time.Second))
		if !next.Valid() || next.Compare(current) <= 0 || chainid.In(next) != chainid.Of(origin) {
			t.Fatalf("after %v: got %v with tag %x, want a greater UUID with tag %x", current, next, chainid.In(next), chainid.Of(origin))
		}
		if [4]byte(next[12:]) == [4]byte(current[12:]) {
			t.Fatalf("%v and %v have the same suffix", current, next)
		}
		current = next
	}
}

func TestNext_IgnoresClockThatWasFarAhead(t *testing.T) {
	origin := idAt(0)
	ahead := chainid.Next(origin, origin, idAt(30*24*time.Hour))
	if got, want := chainid.Next(origin, ahead, idAt(time.Second)).Time(), start.Add(time.Second); !got.Equal(want) {
		t.Errorf("time: got %v, want %v", got, want)
	}
}

func TestNext_IsStable(t *testing.T) {
	if got, want := chainid.Next(idAt(0), idAt(0), idAt(time.Second)).String(), "019b76da-abe8-7000-8c12-8c794cd25fa4"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
