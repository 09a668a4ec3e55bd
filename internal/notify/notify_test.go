package notify_test

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler/internal/notify"
	"github.com/escapement-go/scheduler/internal/notify/webhook"
	"github.com/escapement-go/scheduler/internal/test/testmain"
)

func TestMain(m *testing.M) { testmain.Run(m) }

// Each character is one second. In want, F is firing, R resolved and B both.
func TestTracker_Timeline(t *testing.T) {
	for name, tc := range map[string]struct{ problem, receiver, want string }{
		"lasting":       {"xxxxx.....", "++++++++++", "..F....R.."},
		"brief":         {"xx.xx.xx..", "++++++++++", ".........."},
		"flapping":      {"xxx..x..x.", "++++++++++", "..F......."},
		"recurring":     {"xxx...xxx.", "++++++++++", "..F..R..F."},
		"receiver down": {"xxx.......", "--------++", "........B."},
		"kept open":     {"xxxkkkk...", "++++++++++", "..F......R"},
	} {
		synctest.Test(t, func(t *testing.T) {
			tracker := notify.IncidentTracker[int]{Store: notify.MemoryStore[int]{}, Delay: 2 * time.Second}
			var got strings.Builder
			for i, state := range tc.problem {
				sent := ""
				tracker.Send = func(_ context.Context, incident notify.Incident[int]) error {
					if tc.receiver[i] == '-' {
						return errors.New("down")
					}
					sent += map[bool]string{true: "F", false: "R"}[incident.Resolved.IsZero()]
					return nil
				}
				seen := notify.ActiveProblems[int]{KeepOpen: func(string, int) bool { return state == 'k' }}
				if state == 'x' {
					seen.Problems = map[string]int{"key": i}
				}
				if err := errors.Join(tracker.Observe(t.Context(), seen), tracker.Deliver(t.Context())); err != nil && tc.receiver[i] == '+' {
					t.Fatal(err)
				}
				got.WriteString(map[string]string{"": ".", "F": "F", "R": "R", "FR": "B"}[sent])
				time.Sleep(time.Second)
			}
			if got.String() != tc.want {
				t.Errorf("%s: got %s, want %s", name, &got, tc.want)
			}
		})
	}
}

func TestTracker_SpacesRepeatsOfSendersThatDie(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		store, sent := notify.MemoryStore[int]{}, 0
		for range 300 { // ten minutes of restarts
			tracker := notify.IncidentTracker[int]{Store: store, Delay: time.Hour, Send: func(context.Context, notify.Incident[int]) error {
				sent++
				return errors.New("the process ended before the response")
			}}
			if err := tracker.OpenNow(t.Context(), map[string]int{"key": 1}); err != nil {
				t.Fatal(err)
			}
			_ = tracker.Deliver(t.Context())
			time.Sleep(2 * time.Second)
		}
		if sent != 6 {
			t.Errorf("sent %d messages, want 6: at once, and after 15 s, 30 s, 1, 2 and 4 minutes", sent)
		}
	})
}

func TestTracker_LimitsIncidentsAndContinuesAfterRejection(t *testing.T) {
	tries := 0
	tracker := notify.IncidentTracker[int]{Store: notify.MemoryStore[int]{}, Send: func(context.Context, notify.Incident[int]) error {
		tries++
		return notify.ErrRejected
	}}
	problems := make(map[string]int)
	for i := range 2 * notify.MaxIncidents {
		problems[strconv.Itoa(i)] = i
	}
	if err := tracker.Observe(t.Context(), notify.ActiveProblems[int]{Problems: problems}); err != nil {
		t.Fatal(err)
	}
	if err := tracker.Deliver(t.Context()); !errors.Is(err, notify.ErrRejected) || tries != notify.MaxIncidents {
		t.Errorf("got %v after %d tries, want ErrRejected after %d", err, tries, notify.MaxIncidents)
	}
}

func TestTracker_RejectedIncidentDoesNotHideRecurrence(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		delivered := 0
		tracker := notify.IncidentTracker[string]{Store: notify.MemoryStore[string]{}, Send: func(_ context.Context, i notify.Incident[string]) error {
			if i.Problem == "too large" {
				return notify.ErrRejected
			}
			delivered++
			return nil
		}}
		for _, problems := range []map[string]string{{"key": "too large"}, nil, nil, {"key": "small"}} {
			err := errors.Join(tracker.Observe(t.Context(), notify.ActiveProblems[string]{Problems: problems}), tracker.Deliver(t.Context()))
			if err != nil && !errors.Is(err, notify.ErrRejected) {
				t.Fatal(err)
			}
			time.Sleep(time.Hour)
		}
		if delivered != 1 {
			t.Errorf("delivered %d notifications, want 1", delivered)
		}
	})
}

func TestTracker_RefreshesEachMinuteAndBeforeResolution(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var sent []string
		var refreshErr error
		tracker := notify.IncidentTracker[string]{Store: notify.MemoryStore[string]{}}
		tracker.Send = func(_ context.Context, i notify.Incident[string]) error {
			sent = append(sent, map[bool]string{true: "+", false: "-"}[i.Resolved.IsZero()]+i.Problem)
			return nil
		}
		tracker.Refresh = func(_ context.Context, open []notify.Incident[string]) error {
			for _, i := range open {
				sent = append(sent, "="+i.Problem)
			}
			return refreshErr
		}

		for i, step := range []struct {
			after    time.Duration
			problems string
			fails    bool
			want     string
		}{
			{0, "a", false, "+a"},
			{50 * time.Second, "a", false, ""},
			{10 * time.Second, "ab", false, "=a +b"},
			{time.Second, "a", false, "=a -b"},
			{time.Minute, "a", true, "=a"},
			{time.Second, "a", false, "=a"},
			{time.Second, "", false, "-a"},
		} {
			time.Sleep(step.after)
			sent, refreshErr = nil, map[bool]error{true: errors.New("down")}[step.fails]
			problems := make(map[string]string)
			for _, name := range step.problems {
				problems[string(name)] = string(name)
			}
			err := errors.Join(tracker.Observe(t.Context(), notify.ActiveProblems[string]{Problems: problems}), tracker.Deliver(t.Context()))
			if got := strings.Join(sent, " "); got != step.want || (err != nil) != step.fails || (len(tracker.Failures()) > 0) != step.fails {
				t.Errorf("step %d: got %q, %v and failures %v, want %q", i, got, err, tracker.Failures(), step.want)
			}
		}
	})
}

func TestTracker_KeepsLabelsWhenIncidentEscalates(t *testing.T) {
	var got []string
	tracker := notify.IncidentTracker[string]{Store: notify.MemoryStore[string]{}}
	tracker.Identify = func(_ string, i *notify.Incident[string]) {
		severity, site, _ := strings.Cut(i.Problem, " ")
		i.Labels = webhook.AddLabels(i.Labels, notify.Labels{"severity": severity, "site": site})
	}
	tracker.Send = func(_ context.Context, i notify.Incident[string]) error {
		got = append(got, strings.NewReplacer("map", "", "severity:", "").Replace(fmt.Sprint(i.Labels)))
		return nil
	}
	for _, problem := range []string{"warning oslo", "critical oslo", "warning oslo", "critical rome", "critical bern", ""} {
		active := notify.ActiveProblems[string]{Repeat: func(_, _ string, _ time.Duration) bool { return true }}
		if problem != "" {
			active.Problems = map[string]string{"key": problem}
		}
		if err := errors.Join(tracker.Observe(t.Context(), active), tracker.Deliver(t.Context())); err != nil {
			t.Fatal(err)
		}
	}

	const two, three = "[[warning site:oslo] [critical site:oslo]]", "[[warning site:oslo] [critical site:oslo] [critical]]"
	if want := []string{"[[warning site:oslo]]", two, two, three, three, three}; !slices.Equal(got, want) {
		t.Errorf("got labels %q, want %q", got, want)
	}
}

// scriptedTransport returns its responses in order, and then errors.
type scriptedTransport []*http.Response

func (s *scriptedTransport) RoundTrip(*http.Request) (res *http.Response, err error) {
	if len(*s) == 0 {
		return nil, errors.New("connection refused")
	}
	res, *s = (*s)[0], (*s)[1:]
	return res, nil
}

func TestSender_HandlesFailures(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		sender := webhook.Sender{Endpoint: newEndpoint(t, webhook.Config{URL: "https://hook.invalid/secret"}), Transport: &scriptedTransport{
			{StatusCode: http.StatusFound, Header: http.Header{"Location": {"/login"}}},
			{StatusCode: http.StatusTooManyRequests, Header: http.Header{"Retry-After": {"60"}}},
			{StatusCode: http.StatusNoContent},
		}}
		for _, step := range []string{"redirect", "rate limit", "during Retry-After", "success", "network error"} {
			err := sender.Send(t.Context(), &webhook.Message{Key: "key"})
			if (err == nil) != (step == "success") || err != nil && strings.Contains(err.Error(), "secret") {
				t.Errorf("%s: got %v", step, err)
			}
			time.Sleep(40 * time.Second)
		}
	})
}

type transportFunc func(*http.Request) (*http.Response, error)

func (f transportFunc) RoundTrip(r *http.Request) (*http.Response, error) { return f(r) }

// Status 0 stands for a receiver that never answers.
func TestTracker_UndeliverableIncidentsBlockNoOthersAndExpire(t *testing.T) {
	for status, expiry := range map[int]time.Duration{403: time.Hour, 409: time.Hour, 302: 24 * time.Hour, 500: 24 * time.Hour, 0: 24 * time.Hour} {
		synctest.Test(t, func(t *testing.T) {
			delivered := 0
			sender := webhook.Sender{Endpoint: newEndpoint(t, webhook.Config{URL: "https://hook.invalid/"}), Transport: transportFunc(func(r *http.Request) (*http.Response, error) {
				switch {
				case r.Header.Get("Idempotency-Key") == "good":
					delivered++
					return &http.Response{StatusCode: http.StatusOK}, nil
				case status == 0:
					<-r.Context().Done()
					return nil, r.Context().Err()
				}
				return &http.Response{StatusCode: status}, nil
			})}
			store := notify.MemoryStore[string]{}
			tracker := notify.IncidentTracker[string]{Store: store, Send: func(ctx context.Context, i notify.Incident[string]) error {
				return sender.Send(ctx, &webhook.Message{Key: i.Problem})
			}}
			rounds := func(n int, problems map[string]string) {
				for range n {
					if err := tracker.Observe(t.Context(), notify.ActiveProblems[string]{Problems: problems}); err != nil {
						t.Fatal(err)
					}
					_ = tracker.Deliver(t.Context())
				}
			}

			problems := map[string]string{"a": "bad", "b": "bad", "c": "bad", "d": "bad", "e": "bad"}
			rounds(2, problems)
			problems["z"] = "good"
			if rounds(1, problems); delivered != 1 || len(tracker.Failures()) != 5 {
				t.Errorf("status %d: got %d deliveries and %d failures, want 1 and 5", status, delivered, len(tracker.Failures()))
			}

			rounds(1, nil)
			time.Sleep(expiry - 5*time.Minute)
			if rounds(2, nil); len(store) != 5 {
				t.Errorf("status %d: %d incidents are left before they expire, want 5", status, len(store))
			}
			time.Sleep(5 * time.Minute)
			if rounds(2, nil); len(store) > 0 || len(tracker.Failures()) > 0 {
				t.Errorf("status %d: got %d incidents and %d failures after %v, want none", status, len(store), len(tracker.Failures()), expiry)
			}
		})
	}
}
