package objstore

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"iter"
	"time"

	"github.com/escapement-go/scheduler/internal/clock"
)

// A storage client's own timeouts and retries end with the response headers.
const (
	idleTimeout = 20 * time.Second // without a response or any data
	maxAttempts = 4                // in a row, without progress
	retryDelay  = 500 * time.Millisecond
)

var errStalled = fmt.Errorf("no data for %v: %w", idleTimeout, context.DeadlineExceeded)

// An idleWatch cancels a request that blocks a call for idleTimeout.
type idleWatch struct {
	ctx    context.Context //nolint:containedctx // spans the calls of one request
	cancel context.CancelCauseFunc
	timer  *time.Timer
}

// newIdleWatch returns a watch whose timer is running.
func newIdleWatch(ctx context.Context) *idleWatch {
	w := new(idleWatch)
	w.ctx, w.cancel = context.WithCancelCause(ctx)
	w.timer = time.AfterFunc(idleTimeout, func() { w.cancel(errStalled) })
	return w
}

func (w *idleWatch) resume() { w.timer.Reset(idleTimeout) }

// pause stops the timer, and returns the cause of err if the request was canceled.
func (w *idleWatch) pause(err error) error {
	w.timer.Stop()
	if err != nil && w.ctx.Err() != nil {
		return context.Cause(w.ctx)
	}
	return err
}

func (w *idleWatch) close() {
	w.timer.Stop()
	w.cancel(nil)
}

// awaitRetry reports whether to repeat a request after its nth failure in a row.
func awaitRetry(ctx context.Context, n int, err error) bool {
	permanent := errors.Is(err, fs.ErrNotExist) || errors.Is(err, fs.ErrPermission) || errors.Is(err, ErrArchived)
	return !permanent && n < maxAttempts && clock.Sleep(ctx, retryDelay<<(n-1))
}

// An objectReader downloads an object, and resumes after a broken or stalled response.
type objectReader struct {
	ctx    context.Context //nolint:containedctx // implements io.Reader
	bucket Bucket
	key    string

	body     io.ReadCloser // nil between attempts
	watch    *idleWatch
	offset   int64
	failures int
	err      error // final
}

func newObjectReader(ctx context.Context, b Bucket, key string) *objectReader {
	return &objectReader{ctx: ctx, bucket: b, key: key}
}

func (r *objectReader) Read(p []byte) (int, error) {
	for r.err == nil {
		n, err := r.readOnce(p)
		if r.offset += int64(n); n > 0 {
			r.failures = 0
		}

		if errors.Is(err, io.EOF) && r.body != nil {
			r.err = io.EOF
		} else if err != nil {
			_ = r.Close()
			if r.failures++; !awaitRetry(r.ctx, r.failures, err) {
				r.err = fmt.Errorf("download %s: %w", r.key, opaqueEOF(err))
			}
		}
		if n > 0 || err == nil {
			return n, nil
		}
	}
	return 0, r.err
}

func (r *objectReader) readOnce(p []byte) (int, error) {
	if r.body == nil {
		r.watch = newIdleWatch(r.ctx)
		body, err := r.bucket.Get(r.watch.ctx, r.key, r.offset)
		if err != nil {
			return 0, r.watch.pause(err)
		}
		r.body = body
	}
	r.watch.resume()
	n, err := r.body.Read(p)
	return n, r.watch.pause(err)
}

func (r *objectReader) Close() (err error) {
	if r.body != nil {
		err, r.body = r.body.Close(), nil
	}
	if r.watch != nil {
		r.watch.close()
	}
	return err
}

// opaqueEOF keeps a broken connection from looking like the end of the object, or like
// a truncated one.
func opaqueEOF(err error) error {
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		return fmt.Errorf("the connection was closed: %v", err)
	}
	return err
}

func download(ctx context.Context, b Bucket, key string) ([]byte, error) {
	r := newObjectReader(ctx, b, key)
	data, err := io.ReadAll(io.LimitReader(r, maxChunkBytes))
	return data, errors.Join(err, r.Close())
}

// listObjects is like [Bucket.List] for a directory without subdirectories, but resumes
// after a broken or stalled response.
func listObjects(ctx context.Context, b Bucket, dir, after string, pageSize int) iter.Seq2[Object, error] {
	return func(yield func(Object, error) bool) {
		failures := 0
		attempt := func() error {
			watch := newIdleWatch(ctx)
			defer watch.close()
			for o, err := range b.List(watch.ctx, dir, after, pageSize) { //nolint:contextcheck // watch.ctx derives from ctx
				if err := watch.pause(err); err != nil {
					return err
				}
				if after, failures = o.Key, 0; !yield(o, nil) {
					break
				}
				watch.resume()
			}
			return nil
		}

		for err := attempt(); err != nil; err = attempt() {
			if failures++; !awaitRetry(ctx, failures, err) {
				yield(Object{}, fmt.Errorf("list %s: %w", dir, err))
				return
			}
		}
	}
}
