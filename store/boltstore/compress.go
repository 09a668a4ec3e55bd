package boltstore

import (
	"bytes"
	"compress/flate"
	"io"
	"sync"
)

// Sealed files and the parts of backups are compressed with DEFLATE at its fastest level. Both
// have their own checksums. zstd is smaller and faster, but every application would have to
// link another module.
var (
	compressors = sync.Pool{New: func() any {
		w, _ := flate.NewWriter(nil, flate.BestSpeed) // the level is valid
		return w
	}}
	decompressors = sync.Pool{New: func() any { return flate.NewReader(nil) }}
)

// appendCompressed appends the compressed form of data to b.
func appendCompressed(b, data []byte) []byte {
	w, out := compressors.Get().(*flate.Writer), bytes.NewBuffer(b)
	defer compressors.Put(w)
	w.Reset(out)
	_, _ = w.Write(data) // writing to a buffer cannot fail
	_ = w.Close()
	return out.Bytes()
}

// appendDecompressed reverses [appendCompressed].
func appendDecompressed(b, packed []byte) ([]byte, error) {
	r := decompressors.Get().(io.Reader)
	defer decompressors.Put(r)
	if err := r.(flate.Resetter).Reset(bytes.NewReader(packed), nil); err != nil {
		return b, err
	}

	out := bytes.NewBuffer(b)
	_, err := out.ReadFrom(r)
	return out.Bytes(), err
}
