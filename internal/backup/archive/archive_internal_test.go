package archive

import (
	"errors"
	"io"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/escapement-go/scheduler/store"
)

func TestReadHeader_DistinguishesReadErrorsFromCorruption(t *testing.T) {
	errDisk := errors.New("disk unavailable")
	for readErr, want := range map[error]error{errDisk: errDisk, io.EOF: store.ErrCorrupt, io.ErrUnexpectedEOF: store.ErrCorrupt} {
		r, err := newFrameReader(io.MultiReader(strings.NewReader(magic), iotest.ErrReader(readErr)), headerBufferSize)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := readHeader(r); !errors.Is(err, want) {
			t.Errorf("%v: got %v, want %v", readErr, err, want)
		}
	}
}
