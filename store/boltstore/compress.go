package boltstore

import (
	"bytes"
	"compress/zlib"
	"io"
	"sync"
)

// Sealed files and the parts of backups are compressed with zlib at its fastest level. zstd
// is 7% smaller and faster, but every application would have to link another module.
var (
	compressors = sync.Pool{New: func() any {
		w, _ := zlib.NewWriterLevel(nil, zlib.BestSpeed) // the level is valid
		return w
	}}
	decompressors sync.Pool // of zlib's readers
)

// appendCompressed appends the compressed form of data to b.
func appendCompressed(b, data []byte) []byte {
	w, out := compressors.Get().(*zlib.Writer), bytes.NewBuffer(b)
	defer compressors.Put(w)
	w.Reset(out)
	_, _ = w.Write(data) // writing to a buffer cannot fail
	_ = w.Close()
	return out.Bytes()
}

// appendDecompressed reverses [appendCompressed].
func appendDecompressed(b, packed []byte) (_ []byte, err error) {
	r, reused := decompressors.Get().(io.ReadCloser)
	if reused {
		err = r.(zlib.Resetter).Reset(bytes.NewReader(packed), nil)
	} else {
		r, err = zlib.NewReader(bytes.NewReader(packed))
	}
	if err != nil {
		return b, err
	}
	defer decompressors.Put(r)

	out := bytes.NewBuffer(b)
	_, err = out.ReadFrom(r)
	return out.Bytes(), err
}
