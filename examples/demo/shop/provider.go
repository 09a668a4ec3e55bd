package shop

import (
	"sync"
	"time"
)

// A paymentProvider simulates an external service whose certificate can expire.
type paymentProvider struct {
	mu     sync.Mutex // guards expiry
	expiry time.Time  // zero means never
}

// setExpiry sets when the simulated certificate expires. The zero time means never.
func (p *paymentProvider) setExpiry(t time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.expiry = t
}

func (p *paymentProvider) expired() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return !p.expiry.IsZero() && !time.Now().Before(p.expiry)
}
