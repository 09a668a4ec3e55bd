package backup

import (
	"context"
	"encoding/binary"
	"errors"
	"io"

	"github.com/cespare/xxhash/v2"

	"github.com/escapement-go/scheduler/internal/backup/crypt"
	"github.com/escapement-go/scheduler/internal/backup/parts"
	"github.com/escapement-go/scheduler/store"
)

// A Builder writes one periodic backup. The store decides whether it is incremental.
type Builder struct {
	Keys crypt.Keys
	Dir  string // see [parts.Index]

	// Stored has the sizes of the parts that may be reused, by name. Build adds to it.
	Stored map[string]int64
	// Put atomically stores a part.
	Put func(ctx context.Context, name string, data []byte) error

	// SelfContained keeps the backup from being incremental.
	SelfContained bool

	// Compress, if not nil, is applied to a self-contained backup before its encryption.
	Compress func(io.Writer) io.WriteCloser
}

// errIncremental keeps the encryption from completing an empty self-contained backup.
var errIncremental = errors.New("the backup is incremental")

// Build calls snapshot and returns its log position. It either writes a self-contained backup
// to whole, or stores parts and returns their index, which the caller must store. In that case,
// whole stays empty.
func (b *Builder) Build(ctx context.Context, whole io.Writer, snapshot func(context.Context, io.Writer) (store.Meta, error)) (at store.Meta, _ *parts.Index, _ error) {
	w := &partWriter{ctx: ctx, builder: b, index: parts.Index{Dir: b.Dir}}
	err := b.Keys.Write(whole, func(out io.Writer) (err error) {
		finish := func() error { return nil }
		if w.whole = out; b.Compress != nil {
			compressor := b.Compress(out)
			w.whole, finish = compressor, compressor.Close
		}

		to := io.Writer(w)
		if b.SelfContained {
			to = struct{ io.Writer }{w} // not a parts.Writer
		}
		switch at, err = snapshot(ctx, to); {
		case err != nil:
			return err
		case len(w.index.Parts) > 0:
			return errIncremental
		}
		return finish()
	})
	if errors.Is(err, errIncremental) {
		return at, &w.index, nil
	}
	return at, nil, err
}

// A partWriter implements [parts.Writer].
type partWriter struct {
	ctx     context.Context //nolint:containedctx // implements io.Writer
	builder *Builder
	whole   io.Writer
	index   parts.Index
}

func (w *partWriter) Write(p []byte) (int, error) {
	if w.ctx.Err() != nil {
		return 0, context.Cause(w.ctx)
	}
	return w.whole.Write(p)
}

func (w *partWriter) Has(d parts.Digest) bool {
	_, found := w.builder.Stored[w.builder.Keys.Name(d[:])]
	return found
}

func (w *partWriter) Add(d parts.Digest, file string, data []byte) error {
	if w.ctx.Err() != nil {
		return context.Cause(w.ctx)
	}

	b := w.builder
	name := b.Keys.Name(d[:])
	if _, found := b.Stored[name]; !found {
		sealed, err := b.Keys.Seal(binary.LittleEndian.AppendUint64(data, partChecksum(name, data)))
		if err == nil {
			err = b.Put(w.ctx, name, sealed)
		}
		if err != nil {
			return err
		}
		b.Stored[name] = int64(len(sealed))
	}
	w.index.Parts = append(w.index.Parts, parts.Part{Name: name, Size: b.Stored[name], File: file})
	return nil
}

// partChecksum follows a stored part's data. It covers the name, to detect a misplaced part.
func partChecksum(name string, data []byte) uint64 {
	hash := xxhash.New()
	_, _ = hash.WriteString(name)
	_, _ = hash.Write(data)
	return hash.Sum64()
}
