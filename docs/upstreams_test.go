package docs_test

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/schedulertest"
)

type Contact struct{ Customer string }

var Push = scheduler.NewJob[Contact]("crm.push", scheduler.InQueue("crm"), scheduler.Timeout(time.Minute))

// The queues of the guide's recipes.
var (
	knownQuota = []scheduler.Option{
		scheduler.WithQueue("crm", scheduler.Queue{Limit: 8, Rate: scheduler.Rate{N: 570, Per: time.Minute}}),
	}
	knownCustomerQuota = []scheduler.Option{
		scheduler.WithQueue("crm", scheduler.Queue{
			Rate:    scheduler.Rate{N: 570, Per: time.Minute},
			KeyRate: scheduler.Rate{N: 57, Per: time.Minute},
		}),
	}
	countsErrors = []scheduler.Option{
		scheduler.WithQueue("crm", scheduler.Queue{Limit: 8, Breaker: scheduler.Breaker{Min: 5, MaxPause: 30 * time.Second}}),
	}
	holdsQueue = []scheduler.Option{
		scheduler.WithQueue("crm", scheduler.Queue{Limit: 8, Breaker: scheduler.Breaker{OnRetryAfter: true}}),
	}
	holdsCustomer = []scheduler.Option{
		scheduler.WithQueue("crm", scheduler.Queue{Limit: 16, KeyLimit: 2, KeyBreaker: scheduler.Breaker{OnRetryAfter: true}}),
	}
)

func pushOutcome(response *http.Response) error {
	if response.StatusCode == http.StatusTooManyRequests {
		return scheduler.RetryAfter(errors.New(response.Status), retryDelay(response.Header))
	}
	if response.StatusCode != http.StatusOK {
		return errors.New(response.Status)
	}
	return nil
}

// pushOutcomeOfOutage takes a server error as the sign of an outage.
func pushOutcomeOfOutage(response *http.Response) error {
	err := pushOutcome(response)
	if response.StatusCode == http.StatusServiceUnavailable {
		return scheduler.RetryAfter(err, 30*time.Second)
	}
	return err
}

func retryDelay(header http.Header) time.Duration {
	text := header.Get("Retry-After")
	delay, _ := time.ParseDuration(text + "s")
	if at, err := http.ParseTime(text); err == nil {
		delay = time.Until(at)
	}
	if delay <= 0 { // missing, zero or in the past, which would retry at once
		return 10 * time.Second
	}
	return min(delay, 24*time.Hour)
}

func contactsOf(customer string, n int) []Contact { return slices.Repeat([]Contact{{customer}}, n) }

func TestLongPush_KeepsKnownQuota(t *testing.T) {
	crm := &serviceModel{latency: 100 * time.Millisecond, answer: quota(600, time.Minute)}
	crm.pushAll(t, contactsOf("acme", 700), pushOutcome, knownQuota)
	crm.want(t, 0, "acme", 75*time.Second)
}

func TestLongPush_KeepsKnownQuotaOfEachCustomer(t *testing.T) {
	crm := &serviceModel{latency: 100 * time.Millisecond, answer: quota(60, time.Minute)}
	crm.pushAll(t, append(contactsOf("acme", 114), contactsOf("zeta", 10)...), pushOutcome, knownCustomerQuota)
	crm.want(t, 0, "acme", 2*time.Minute+5*time.Second)
	crm.want(t, 0, "zeta", 12*time.Second)
}

// The backlog needs 30 windows, which is more than a run has attempts.
func TestLongPush_FollowsRetryAfter(t *testing.T) {
	crm := &serviceModel{latency: 100 * time.Millisecond, answer: quota(10, time.Minute)}
	crm.pushAll(t, contactsOf("acme", 300), pushOutcome, holdsQueue)
	crm.want(t, 30*8, "acme", 30*time.Minute)
}

func TestLongPush_SurvivesUnusableRetryAfter(t *testing.T) {
	for name, header := range map[string]string{"missing": "", "zero": "0", "negative": "-5", "past": "Fri, 31 Dec 1999 23:00:00 GMT", "malformed": "soon"} {
		t.Run(name, func(t *testing.T) {
			limit := quota(10, 10*time.Minute)
			crm := &serviceModel{latency: 100 * time.Millisecond, answer: func(customer string, now time.Duration) (int, string) {
				status, _ := limit(customer, now)
				return status, header
			}}
			crm.pushAll(t, contactsOf("acme", 11), pushOutcome, holdsQueue)
			crm.want(t, 61, "acme", 10*time.Minute+11*time.Second)
		})
	}
}

func TestRetryDelay_ParsesHeader(t *testing.T) {
	for text, want := range map[string]time.Duration{
		"120": 2 * time.Minute, "2.5": 2500 * time.Millisecond, "1700000000": 24 * time.Hour, "Fri, 31 Dec 2100 23:00:00 GMT": 24 * time.Hour,
	} {
		apitest.WantEqual(t, text, retryDelay(http.Header{"Retry-After": {text}}), want)
	}
}

func TestLongPush_RecoversFromOutage(t *testing.T) {
	const outage = 12 * time.Minute
	for name, c := range map[string]struct {
		outcome func(*http.Response) error
		queue   []scheduler.Option
	}{
		"hold":    {pushOutcomeOfOutage, holdsQueue},
		"breaker": {pushOutcome, countsErrors},
	} {
		t.Run(name, func(t *testing.T) {
			crm := &serviceModel{latency: 100 * time.Millisecond, answer: downUntil(outage)}
			crm.pushAll(t, contactsOf("acme", 200), c.outcome, c.queue)
			crm.want(t, 50, "acme", outage+40*time.Second)
		})
	}
}

func TestLongPush_HoldsOnlyOneCustomer(t *testing.T) {
	crm := &serviceModel{latency: 100 * time.Millisecond, answer: quota(20, time.Minute)}
	crm.pushAll(t, append(contactsOf("acme", 200), contactsOf("zeta", 20)...), pushOutcome, holdsCustomer)
	crm.want(t, 10*2, "acme", 10*time.Minute)
	crm.want(t, 10*2, "zeta", 2*time.Second)
}

func TestLongPush_HoldSlowsDownOnRandomErrors(t *testing.T) {
	doneWith := func(outcome func(*http.Response) error) time.Duration {
		requests := 0
		crm := &serviceModel{latency: 100 * time.Millisecond, answer: func(string, time.Duration) (int, string) {
			requests++
			if requests%10 == 0 {
				return http.StatusServiceUnavailable, ""
			}
			return http.StatusOK, ""
		}}
		crm.pushAll(t, contactsOf("acme", 200), outcome, holdsQueue)
		return crm.last["acme"]
	}
	if ordinary, held := doneWith(pushOutcome), doneWith(pushOutcomeOfOutage); held < 5*ordinary {
		t.Errorf("done at %v with ordinary errors and at %v with holds; the guide's warning is outdated", ordinary, held)
	}
}

func TestLongPush_HoldSlowsDownSlowCallsUnderSmallQuota(t *testing.T) {
	doneWith := func(queue scheduler.Queue) time.Duration {
		crm := &serviceModel{latency: 20 * time.Second, answer: quota(5, time.Second)}
		crm.pushAll(t, contactsOf("acme", 200), pushOutcome, []scheduler.Option{scheduler.WithQueue("crm", queue)})
		return crm.last["acme"]
	}
	paced := doneWith(scheduler.Queue{Rate: scheduler.Rate{N: 285, Per: time.Minute}})
	if held := doneWith(scheduler.Queue{Breaker: scheduler.Breaker{OnRetryAfter: true}}); held < 2*paced {
		t.Errorf("done at %v with a rate and at %v with holds; the guide's warning is outdated", paced, held)
	}
}

// pushAll enqueues the contacts, and checks that the service accepts each within a day.
func (m *serviceModel) pushAll(t *testing.T, contacts []Contact, outcome func(*http.Response) error, queue []scheduler.Option) {
	t.Helper()
	push := func(ctx context.Context, contact Contact) error {
		response, err := m.call(ctx, contact.Customer)
		if err != nil {
			return err
		}
		defer response.Body.Close()
		return outcome(response)
	}

	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		ctx := t.Context()
		for _, contact := range contacts {
			_, err := Push.Enqueue(ctx, s, contact, scheduler.Key(contact.Customer))
			apitest.NoError(t, err)
		}
		for minutes := 0; minutes < 24*60 && apitest.Live(t, s.Scheduler) > 0; minutes++ {
			s.Advance(time.Minute)
		}
	}, append([]scheduler.Option{
		scheduler.WithEdition(2027), scheduler.WithFunc(Push, push), scheduler.WithConcurrency(128), apitest.ProductionRetention, apitest.Quiet,
	}, queue...)...)

	t.Logf("%d requests were refused; the last were accepted at %v", m.refused, m.last)
	apitest.WantEqual(t, "accepted requests", m.accepted, len(contacts))
}
