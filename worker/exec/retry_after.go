package exec

import (
	"context"
	"math"
	"math/rand/v2"
	"net/http"
	"regexp"
	"strconv"
	"time"

	"github.com/escapement-go/scheduler/internal/workerbridge"
	"github.com/escapement-go/scheduler/worker"
)

// maxRetryAfter keeps a misconfigured service from postponing a run indefinitely.
const maxRetryAfter = time.Hour

// honorRetryAfter wraps err so that the next attempt respects the response's
// Retry-After header. The delay is the header's value or the run's usual backoff,
// whichever is longer. A delay that err already specifies takes precedence.
func honorRetryAfter(ctx context.Context, err error, header http.Header) error {
	wait := parseRetryAfter(header, time.Now())
	if err == nil || wait == 0 || worker.IsPermanent(err) {
		return err
	}
	run := worker.Current(ctx).Run()
	backoff := time.Duration(run.Spec.Retry.Delay(run.Failures+1, rand.Uint64()))
	return &defaultRetryDelayError{err, workerbridge.RetryAfterServer(err, wait, backoff)}
}

// A defaultRetryDelayError sets a retry delay, unless the wrapped error specifies one.
type defaultRetryDelayError struct {
	err     error
	delayed error // wraps err
}

func (e *defaultRetryDelayError) Error() string { return e.err.Error() }

// Unwrap returns the original error, then a wrapper that adds the fallback retry delay.
// The worker uses the first delay it finds, so a delay in the original error wins.
func (e *defaultRetryDelayError) Unwrap() []error {
	return []error{e.err, e.delayed}
}

// decimalSeconds matches whole seconds, and the fractions that some services send.
var decimalSeconds = regexp.MustCompile(`^\d+(\.\d+)?$`)

// parseRetryAfter returns the Retry-After delay, capped at maxRetryAfter, or 0 if there
// is none. To avoid clock skew, a date is measured from the Date header, if present.
func parseRetryAfter(header http.Header, now time.Time) time.Duration {
	text := header.Get("Retry-After")
	if decimalSeconds.MatchString(text) {
		seconds, _ := strconv.ParseFloat(text, 64) // an overflow gives infinity
		return time.Duration(math.Round(min(seconds, maxRetryAfter.Seconds()) * float64(time.Second)))
	}

	at, err := http.ParseTime(text)
	if err != nil {
		return 0
	}
	if date, err := http.ParseTime(header.Get("Date")); err == nil {
		now = date
	}
	return min(max(at.Sub(now), 0), maxRetryAfter)
}
