package console

import (
	"context"
	"fmt"
	"sync"
	"time"
)

const (
	maxWritesPerSecond = 20   // per user
	maxTrackedUsers    = 1000 // usage is reset beyond this
)

// A userRateLimiter limits each user's write rate and allows one search of each
// [searchKind] per user at a time.
type userRateLimiter struct {
	mu    sync.Mutex // guards users and its values
	users map[string]*userRateLimitState
}

// A searchKind tells how long a search may take. A short one must not wait for a long one.
type searchKind int

const (
	fullSearch  searchKind = iota // reads all runs, as a count or an export does
	pagedSearch                   // stops after maxSearchTime
	searchKinds
)

type userRateLimitState struct {
	windowStart time.Time                  // start of the current one-second window
	writes      int                        // writes in that window
	searching   [searchKinds]chan struct{} // full while a search is in progress
}

func (l *userRateLimiter) usageLocked(user string) *userRateLimitState {
	if l.users == nil || len(l.users) > maxTrackedUsers {
		// A user with a search in progress may briefly get a second one.
		l.users = make(map[string]*userRateLimitState)
	}
	u := l.users[user]
	if u == nil {
		u = new(userRateLimitState)
		for kind := range u.searching {
			u.searching[kind] = make(chan struct{}, 1)
		}
		l.users[user] = u
	}
	return u
}

func (l *userRateLimiter) allowWrite(user string) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	u, now := l.usageLocked(user), time.Now()
	if now.Sub(u.windowStart) >= time.Second {
		u.windowStart, u.writes = now, 0
	}
	if u.writes++; u.writes > maxWritesPerSecond {
		return fmt.Errorf("%w: the limit is %d writes per second; use a bulk action for many runs", errTooManyRequests, maxWritesPerSecond)
	}
	return nil
}

// acquireSearch blocks until the user has no other search of the kind in progress. The
// caller must call done.
func (l *userRateLimiter) acquireSearch(ctx context.Context, user string, kind searchKind) (done func(), err error) {
	l.mu.Lock()
	permit := l.usageLocked(user).searching[kind]
	l.mu.Unlock()
	select {
	case permit <- struct{}{}:
		return func() { <-permit }, nil
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
}

const (
	maxStreams     = 64 // per limiter
	maxUserStreams = 16
)

// A concurrentStreamLimiter limits concurrent streaming responses, in total and per user.
type concurrentStreamLimiter struct {
	mu      sync.Mutex // guards the fields below
	total   int
	perUser map[string]int // unnamed users are not counted
}

// acquire counts a user's new streaming response, or returns errTooManyRequests. Call release
// exactly once.
func (s *concurrentStreamLimiter) acquire(user string) (release func(), err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.total >= maxStreams || s.perUser[user] >= maxUserStreams {
		return nil, fmt.Errorf("%w: %d streams are open, %d of them yours", errTooManyRequests, s.total, s.perUser[user])
	}
	s.addLocked(user, 1)

	return func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.addLocked(user, -1)
	}, nil
}

func (s *concurrentStreamLimiter) addLocked(user string, n int) {
	s.total += n
	if user == "" {
		return
	}
	if s.perUser == nil {
		s.perUser = make(map[string]int)
	}
	if s.perUser[user] += n; s.perUser[user] == 0 {
		delete(s.perUser, user)
	}
}
