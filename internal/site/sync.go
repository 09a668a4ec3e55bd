package site

import (
	"bytes"
	"context"
	"errors"
	"time"

	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/internal/health"
	"github.com/escapement-go/scheduler/store"
)

const (
	statusInterval = 5 * time.Second // between checks for a change of status

	// statusCostFactor limits a large site to spending 1/20 of its time on its status.
	statusCostFactor = 20
)

// A SyncRequest delivers a site's status, and requests its schedule file and the hub's deletions.
type SyncRequest struct {
	Session     Session
	Status      []byte // see package sitestatus; nil if unchanged
	ClockOffset time.Duration
	FileVersion string
	Deleted     *store.DeletionReport // nil if the site predates deletions
}

// A SyncResponse is the result of a [SyncRequest].
type SyncResponse struct {
	Resend       bool          // the hub's leader lacks the status
	PollInterval time.Duration // until the next request, unless the status changes
	File         File
	Deletions    []*store.SiteDeletion
}

// sync exchanges the status and schedule file until ctx is done. Its errors become health
// problems, since ending the connection would stop delegated runs too.
func (c *connection) sync(ctx context.Context) error {
	select {
	case <-c.synced:
	case <-ctx.Done():
		return nil
	}

	// The request that a broken link interrupts must not remain a problem during the outage.
	defer c.health.set(context.WithoutCancel(ctx), health.HubSyncFailed, "", nil)

	var status, acknowledged []byte
	var nextStatus, nextPoll time.Time
	var statusErr, syncErr error
	for {
		began := time.Now()
		if !began.Before(nextStatus) {
			first := status == nil // the first scan covers the whole outage
			status, statusErr = c.encodeStatus(ctx)
			if !first {
				nextStatus = began.Add(statusCostFactor * time.Since(began))
			}
		}
		if !bytes.Equal(status, acknowledged) || !began.Before(nextPoll) {
			var interval time.Duration
			acknowledged, interval, syncErr = c.exchange(ctx, status, acknowledged)
			nextPoll = began.Add(interval)
		}
		c.health.set(ctx, health.HubSyncFailed, "", errors.Join(statusErr, syncErr))

		if !clock.Sleep(ctx, statusInterval) {
			return nil
		}
		if acknowledged != nil {
			c.failures.ageAlerts(statusInterval)
			c.alerts.connected.Add(int64(statusInterval))
		}
	}
}

// encodeStatus returns the site's status. After an error, parts of it are outdated.
func (c *connection) encodeStatus(ctx context.Context) ([]byte, error) {
	countErr := c.failures.update(ctx)
	s := collectStatus(c.Node, c.failures.record.Schedules)
	s.Attempts, s.Waits = c.describeAttempts(), c.describeWaits()
	alertErr := c.alerts.addTo(&s)
	return s.Encode(), errors.Join(countErr, alertErr)
}

// exchange makes one request. It returns the status that the hub now has, or nil if
// unknown, and the poll interval.
func (c *connection) exchange(ctx context.Context, status, acknowledged []byte) ([]byte, time.Duration, error) {
	q := &SyncRequest{Session: c.session, ClockOffset: -time.Duration(c.offset.Load()), FileVersion: c.files.received.Version}
	q.Deleted = c.deletionReport(ctx)
	if !bytes.Equal(status, acknowledged) {
		q.Status = status
	}
	res, err := c.Transport.Sync(ctx, q)
	if err != nil {
		return nil, 0, err
	}

	err = c.files.apply(ctx, res.File, c.profile().Defaults)
	changed := c.health.set(ctx, health.HubSchedulesRejected, "", err)
	if changed && err != nil {
		c.Node.Logger().Error("cannot apply the hub's schedule file", keySite, c.Node.Site(), keyError, err)
	}

	err = c.deleteCopies(ctx, res.Deletions)
	switch {
	case res.Resend:
		return nil, 0, err
	case len(c.deleted.Numbers) > 0: // an erasure may be waiting for the confirmation
		return status, 0, err
	}
	return status, res.PollInterval, err
}
