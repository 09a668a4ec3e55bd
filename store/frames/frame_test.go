package frames_test

import (
	"bytes"
	"testing"

	"github.com/escapement-go/scheduler/store/frames"
)

// A reader may reach EOF while frames are being appended.
func TestGoesOn_DistinguishesCorruptionFromGrowth(t *testing.T) {
	var file []byte
	for _, text := range []string{"one", "two", "three"} {
		var err error
		if file, err = frames.Append(file, frames.Entry, frames.Bytes([]byte(text))); err != nil {
			t.Fatal(err)
		}
	}
	corrupt := bytes.Replace(file, []byte("one"), []byte("0ne"), 1)

	for _, test := range []struct {
		what string
		rest []byte
		want bool
	}{
		{"corrupt frame", corrupt, true},
		{"completed frame", file, false},
		{"partial frame", file[:14], false},
		{"nothing", nil, false},
	} {
		if got := frames.GoesOn(test.rest, frames.Entry); got != test.want {
			t.Errorf("%s: got %v, want %v", test.what, got, test.want)
		}
	}
}
