package objstore

import (
	"context"
	"errors"
	"io"
	"iter"
	"time"
)

// A Bucket is a key prefix in an object store. It is safe for concurrent use.
type Bucket interface {
	// String returns the location, without credentials.
	String() string
	// Put atomically stores an object.
	Put(ctx context.Context, key string, r io.Reader, size int64) error
	// Get opens an object, or returns fs.ErrNotExist.
	Get(ctx context.Context, key string) (io.ReadCloser, error)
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
	Key  string
	Size int64
}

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

func download(ctx context.Context, b Bucket, key string) ([]byte, error) {
	r, err := b.Get(ctx, key)
	if err != nil {
		return nil, err
	}
	data, err := io.ReadAll(io.LimitReader(r, maxChunkBytes))
	return data, errors.Join(err, r.Close())
}
