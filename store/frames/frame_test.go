package frames_test

import (
	"bytes"
	"errors"
	"io"
	"testing"
	"testing/iotest"

	"github.com/escapement-go/scheduler/store"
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

func TestReadLive_DistinguishesReadErrorsFromCorruption(t *testing.T) {
	const magic = "test\x01\n"
	meta := store.NewState().Meta()
	file, metaErr := frames.Append([]byte(magic), frames.Meta, meta.MarshalMsg)
	file, endErr := frames.Append(file, frames.LiveEnd, frames.Bytes(nil))
	if err := errors.Join(metaErr, endErr); err != nil {
		t.Fatal(err)
	}

	errDisk := errors.New("input/output error")
	for failure, want := range map[error]error{errDisk: errDisk, io.EOF: store.ErrCorrupt} {
		for n := range file {
			r, err := frames.NewReader(io.MultiReader(bytes.NewReader(file[:n]), iotest.ErrReader(failure)), magic, 64)
			if err == nil {
				_, err = frames.ReadLive(r)
			}
			if !errors.Is(err, want) {
				t.Fatalf("%v after %d bytes: got %v, want %v", failure, n, err, want)
			}
		}
	}
}
