package docs_test

import (
	"context"
	"fmt"
	"math"
	"net/http"
	"sync"
	"testing"
	"time"
)

// A serviceModel responds to requests in virtual time, and records them.
type serviceModel struct {
	latency time.Duration

	// answer returns the status and the Retry-After header for a customer's request. Calls
	// are serialized, and now counts from the first request.
	answer func(customer string, now time.Duration) (status int, retryAfter string)

	mu       sync.Mutex
	start    time.Time
	refused  int
	accepted int
	last     map[string]time.Duration // of each customer's accepted requests
}

// call sends a request. A rejection returns immediately.
func (m *serviceModel) call(ctx context.Context, customer string) (*http.Response, error) {
	response := m.receive(customer)
	if response.StatusCode != http.StatusOK {
		return response, nil
	}
	select {
	case <-time.After(m.latency):
		return response, nil
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
}

func (m *serviceModel) receive(customer string) *http.Response {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.last == nil {
		m.start, m.last = time.Now(), make(map[string]time.Duration)
	}

	now := time.Since(m.start)
	status, retryAfter := m.answer(customer, now)
	if status == http.StatusOK {
		m.accepted++
		m.last[customer] = now
	} else {
		m.refused++
	}
	return &http.Response{StatusCode: status, Status: http.StatusText(status), Header: http.Header{"Retry-After": {retryAfter}}, Body: http.NoBody}
}

// want checks the number of rejected requests, and when the customer's last one was accepted.
func (m *serviceModel) want(t *testing.T, maxRefused int, customer string, doneBy time.Duration) {
	t.Helper()
	if m.refused > maxRefused || m.last[customer] > doneBy {
		t.Errorf("%d requests were refused, and %s was done at %v; want at most %d and %v", m.refused, customer, m.last[customer], maxRefused, doneBy)
	}
}

// quota accepts n requests per customer in each fixed window.
func quota(n int, window time.Duration) func(string, time.Duration) (int, string) {
	type period struct {
		customer string
		number   int64
	}
	used := make(map[period]int)
	return func(customer string, now time.Duration) (int, string) {
		p := period{customer, int64(now / window)}
		used[p]++
		if used[p] <= n {
			return http.StatusOK, ""
		}
		return http.StatusTooManyRequests, fmt.Sprint(math.Ceil((window - now%window).Seconds()))
	}
}

// downUntil fails every request before the given time.
func downUntil(end time.Duration) func(string, time.Duration) (int, string) {
	return func(_ string, now time.Duration) (int, string) {
		if now < end {
			return http.StatusServiceUnavailable, ""
		}
		return http.StatusOK, ""
	}
}
