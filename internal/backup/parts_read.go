package backup

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"iter"
	"slices"
	"sync"

	"github.com/escapement-go/scheduler/internal/backup/crypt"
	"github.com/escapement-go/scheduler/internal/backup/parts"
	"github.com/escapement-go/scheduler/store"
)

// A PartStore holds the parts of incremental backups. It is safe for concurrent use.
type PartStore interface {
	// Path returns the path or object key of a part, or of their directory for an empty name.
	Path(name string) string
	// List returns the sizes of the stored parts, by name.
	List(ctx context.Context) (map[string]int64, error)
	// Get returns a part as it is stored, or [fs.ErrNotExist].
	Get(ctx context.Context, name string) ([]byte, error)
}

// readPart returns a part's verified data.
// Errors: [store.ErrCorrupt] for a corrupt or missing part; [crypt.ErrKey]; I/O errors.
func readPart(ctx context.Context, from PartStore, keys crypt.Keys, p parts.Part) ([]byte, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	data, err := from.Get(ctx, p.Name)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, &store.CorruptError{Reason: describePart(from, p) + " is missing"}
	} else if err != nil {
		return nil, err
	}
	if data, err = keys.Unseal(data); err != nil {
		return nil, fmt.Errorf("%s: %w", describePart(from, p), err)
	}

	end := len(data) - 8
	if end <= 0 || binary.LittleEndian.Uint64(data[end:]) != partChecksum(p.Name, data[:end]) {
		return nil, &store.CorruptError{Reason: describePart(from, p) + " is truncated or fails its checksum"}
	}
	return data[:end], nil
}

func describePart(from PartStore, p parts.Part) string {
	if p.File == "" {
		return "part " + from.Path(p.Name)
	}
	return fmt.Sprintf("part %s (%s)", from.Path(p.Name), p.File)
}

// An Opener opens the backups of one restore. It remembers corrupt parts, so that the other
// backups that have them fail without being read.
type Opener struct {
	Keys crypt.Keys

	corrupt sync.Map // errors by path
}

// partPrefetch is the number of parts that a restore reads ahead.
const partPrefetch = 4

// Open joins the parts of an incremental backup into the stream that a store restores. It and the
// stream fail with [store.ErrCorrupt] if a part is missing or corrupt, and with [crypt.ErrKey].
func (o *Opener) Open(ctx context.Context, from PartStore, index *parts.Index) (io.ReadCloser, error) {
	return o.open(ctx, from, index, func(parts.Part) bool { return true })
}

// OpenReadable is like [Opener.Open], but leaves out the history files that are missing or
// corrupt; see [SkippedParts].
func (o *Opener) OpenReadable(ctx context.Context, from PartStore, index *parts.Index) (io.ReadCloser, error) {
	return o.open(ctx, from, index, func(p parts.Part) bool { return p.File == "" })
}

func (o *Opener) open(ctx context.Context, from PartStore, index *parts.Index, required func(parts.Part) bool) (io.ReadCloser, error) {
	read := func(ctx context.Context, p parts.Part) ([]byte, error) {
		data, err := readPart(ctx, from, o.Keys, p)
		if errors.Is(err, store.ErrCorrupt) {
			o.corrupt.Store(from.Path(p.Name), err)
		}
		return data, err
	}
	if err := o.checkComplete(ctx, from, index, required); err != nil {
		return nil, err
	}
	if len(index.Parts) > 0 && required(index.Parts[0]) { // report a wrong key before the restore begins
		if _, err := read(ctx, index.Parts[0]); err != nil {
			return nil, err
		}
	}

	r := &partsReader{all: Prefetch(ctx, index.Parts, partPrefetch, read), unread: index.Parts, required: required}
	r.Reader = parts.Join(r.nextPart)
	return r, nil
}

// checkComplete fails if a required part is missing or known to be corrupt.
func (o *Opener) checkComplete(ctx context.Context, from PartStore, index *parts.Index, required func(parts.Part) bool) error {
	stored, err := from.List(ctx)
	if err != nil {
		return err
	}
	var missing []parts.Part
	for _, p := range index.Parts {
		if !required(p) {
			continue
		}
		if known, found := o.corrupt.Load(from.Path(p.Name)); found {
			return known.(error)
		}
		if _, found := stored[p.Name]; !found {
			missing = append(missing, p)
		}
	}
	return missingPartsError(from, index, missing)
}

// missingPartsError returns nil if missing is empty.
func missingPartsError(from PartStore, index *parts.Index, missing []parts.Part) error {
	if len(missing) == 0 {
		return nil
	}
	return &store.CorruptError{Reason: fmt.Sprintf("this incremental backup needs %d files in %s and lacks %d of them, such as %s; copy that directory along with it, or, %s",
		len(index.Parts), from.Path(""), len(missing), missing[0].Name, parts.SelfContainedHint)}
}

// A partsReader joins parts. It starts no goroutine until it is read.
type partsReader struct {
	io.Reader
	all  iter.Seq2[[]byte, error]
	next func() ([]byte, error, bool)
	stop func()

	unread   []parts.Part
	required func(parts.Part) bool
	skipped  []SkippedPart
}

func (r *partsReader) nextPart() ([]byte, error) {
	if r.next == nil {
		r.next, r.stop = iter.Pull2(r.all)
	}
	for {
		data, err, more := r.next()
		if !more {
			return nil, io.EOF
		}
		p := r.unread[0]
		r.unread = r.unread[1:]
		if r.required(p) || !errors.Is(err, store.ErrCorrupt) {
			return data, err
		}
		r.skipped = append(r.skipped, SkippedPart{p.File, err})
	}
}

func (r *partsReader) Close() error {
	if r.stop != nil {
		r.stop()
	}
	return nil
}

// A SkippedPart is a copy of a history file that could not be read.
type SkippedPart struct {
	File string
	Err  error // names the path or object
}

// SkippedParts returns what a backup from [Opener.OpenReadable] has left out so far. It
// returns nil for any other backup.
func SkippedParts(backup io.Reader) []SkippedPart {
	if r, ok := backup.(*partsReader); ok {
		return r.skipped
	}
	return nil
}

// HistoryFilesOf returns an index of the distinct parts that hold the named history files.
func HistoryFilesOf(names []string, indexes ...*parts.Index) *parts.Index {
	found := new(parts.Index)
	for _, index := range indexes {
		for _, p := range index.Parts {
			if slices.Contains(names, p.File) && !slices.Contains(found.Parts, p) {
				found.Parts = append(found.Parts, p)
			}
		}
	}
	return found
}

// PartChecks returns the checks for [RunChecks] of the incremental backup with the given name.
// It skips the parts whose paths are in seen, and adds the others. Pass the newest backups first.
//
// A running node may prune the backup concurrently, so a failed check calls exists, which must
// then return [fs.ErrNotExist].
func PartChecks(ctx context.Context, from PartStore, keys crypt.Keys, name string, index *parts.Index, seen map[string]bool, exists func() error) (checks []func() error) {
	describe := func(err error) error {
		if err == nil {
			return nil
		}
		if gone := exists(); errors.Is(gone, fs.ErrNotExist) {
			return gone
		}
		return fmt.Errorf("%s: %w", name, err)
	}

	stored, err := from.List(ctx)
	if err != nil {
		return append(checks, func() error { return describe(err) })
	}
	var missing []parts.Part
	for _, p := range index.Parts {
		if _, found := stored[p.Name]; !found {
			missing = append(missing, p)
		} else if path := from.Path(p.Name); !seen[path] {
			seen[path] = true
			checks = append(checks, func() error {
				_, err := readPart(ctx, from, keys, p)
				return describe(err)
			})
		}
	}
	return append(checks, func() error { return describe(missingPartsError(from, index, missing)) })
}
