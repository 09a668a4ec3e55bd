package objstore

import (
	"bytes"
	"context"
	"io"
	"iter"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/internal/backup"
	"github.com/escapement-go/scheduler/store"
)

// A Bucket is a key prefix in an object store. It is safe for concurrent use. Its
// errors match fs.ErrPermission if the service rejects the credentials.
type Bucket interface {
	// String returns the location, without credentials.
	String() string
	// Put atomically stores an object.
	Put(ctx context.Context, key string, r io.Reader, size int64) error
	// Get opens an object at an offset, or returns fs.ErrNotExist or [ErrArchived].
	Get(ctx context.Context, key string, offset int64) (io.ReadCloser, error)
	// List yields the objects directly below dir whose keys sort after a key, in
	// order, and its subdirectories. Directory keys are empty or end in a slash.
	List(ctx context.Context, dir, after string, pageSize int) iter.Seq2[Object, error]
	// Delete deletes objects, ignoring missing ones.
	Delete(ctx context.Context, keys []string) error
	// CloseIdleConnections releases resources. The bucket remains usable.
	CloseIdleConnections()
}

// An Object describes a stored object in a bucket listing.
type Object struct {
	Key      string
	Size     int64
	Archived bool // its storage class must be thawed before it can be read
}

// ErrArchived means that an object cannot be read until it is thawed. It matches
// [store.ErrCorrupt], so that a restore falls back to other objects.
var ErrArchived error = &store.CorruptError{Reason: "the object is in an archive storage class, so thaw it, as with `aws s3api restore-object`"}

const (
	maxPageSize    = 1000
	maxDownloads   = 16 // concurrent requests
	requestTimeout = 30 * time.Second
	minUploadRate  = 128 << 10 // bytes per second
)

func put(ctx context.Context, b Bucket, key string, r io.Reader, size int64) error {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout+time.Duration(size/minUploadRate)*time.Second)
	defer cancel()
	return b.Put(ctx, key, r, size)
}

func putBytes(ctx context.Context, b Bucket, key string, data []byte) error {
	return put(ctx, b, key, bytes.NewReader(data), int64(len(data)))
}

// deleteObjects deletes objects in parallel batches. Some services take one request per
// object, which would otherwise make pruning slower than uploading.
func deleteObjects(ctx context.Context, b Bucket, keys []string) error {
	const batchSize = 250
	remove := func(ctx context.Context, batch []string) (struct{}, error) { return struct{}{}, b.Delete(ctx, batch) }
	for _, err := range backup.Prefetch(ctx, slices.Collect(slices.Chunk(keys, batchSize)), maxDownloads, remove) {
		if err != nil {
			return err
		}
	}
	return nil
}
