package parts_test

import (
	"bytes"
	"errors"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/escapement-go/scheduler/internal/backup/parts"
	"github.com/escapement-go/scheduler/store"
)

var index = &parts.Index{Dir: "node+1.parts", Parts: []parts.Part{
	{Name: strings.Repeat("a", 32), Size: 120},
	{Name: strings.Repeat("b", 32), Size: 4711, File: "history/2026-05-28T20-6f1c09d2e4b7a358.seg"},
}}

func TestDecodeIndex_DetectsEveryChange(t *testing.T) {
	data := index.Encode()
	if got, err := parts.DecodeIndex(data); err != nil || !cmp.Equal(got, index) {
		t.Fatalf("got %v, %v; want %v", got, err, index)
	}
	for at := range data {
		flipped := bytes.Clone(data)
		flipped[at] ^= 1
		for _, bad := range [][]byte{flipped, data[:at]} {
			if _, err := parts.DecodeIndex(bad); !errors.Is(err, store.ErrCorrupt) {
				t.Fatalf("byte %d: got %v, want ErrCorrupt", at, err)
			}
		}
	}

	data[len(data)-9]++
	if _, err := parts.DecodeIndex(data); !errors.Is(err, store.ErrNewer) {
		t.Errorf("next version: got %v, want ErrNewer", err)
	}
}

func TestDecodeIndex_RejectsPathsOutsideTheDirectory(t *testing.T) {
	for _, bad := range []parts.Index{
		{Dir: "../a.parts", Parts: index.Parts},
		{Dir: "..", Parts: index.Parts},
		{Dir: "a.parts", Parts: []parts.Part{{Name: "../state.db"}}},
	} {
		if _, err := parts.DecodeIndex(bad.Encode()); !errors.Is(err, store.ErrCorrupt) {
			t.Errorf("%v: got %v, want ErrCorrupt", bad, err)
		}
	}
}
