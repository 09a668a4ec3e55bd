package released_test

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// A receiver is the transport of a webhook. It accepts and records every request.
type receiver struct {
	reply func() io.Reader // the body of each response; empty if nil

	mu       sync.Mutex // guards requests
	requests []delivery
}

type delivery struct {
	url    string
	header http.Header
	body   []byte
}

// option returns w as an option that delivers to r.
func (r *receiver) option(w console.Webhook) scheduler.Option {
	w.URL, w.Transport = cmp.Or(w.URL, "https://receiver.invalid/alerts"), r
	return console.WithWebhook(w)
}

func (r *receiver) RoundTrip(req *http.Request) (*http.Response, error) {
	body, err := io.ReadAll(req.Body)
	if err != nil {
		return nil, err
	}
	res := &http.Response{StatusCode: http.StatusOK, Header: http.Header{"Content-Type": {"application/json"}}, Body: http.NoBody}
	if r.reply != nil {
		res.Body, res.ContentLength = io.NopCloser(r.reply()), -1
	}

	r.mu.Lock()
	defer r.mu.Unlock()
	r.requests = append(r.requests, delivery{req.URL.String(), req.Header.Clone(), body})
	return res, nil
}

func (r *receiver) deliveries() []delivery {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clone(r.requests)
}

// want compares the status and kind of all notifications so far.
func (r *receiver) want(t *testing.T, want ...string) {
	t.Helper()
	var got []string
	for _, d := range r.deliveries() {
		var n console.Notification
		apitest.NoError(t, json.Unmarshal(d.body, &n))
		got = append(got, n.Status+" "+cmp.Or(n.Alert.Values.Problem, n.Alert.Kind))
	}
	apitest.WantLines(t, "notifications", got, want...)
}

// raiseAndClearAlert deploys a release whose schedule "digest" fails once and then succeeds.
func (a *app) raiseAndClearAlert(opts ...scheduler.Option) {
	a.t.Helper()
	a.deploy(append(opts, scheduler.WithSchedule("digest", scheduler.Cron("1,3 0 * * *"), notice.With("")), scheduler.WithFunc(notice, func(context.Context, string) error {
		if time.Since(apitest.Epoch) < 2*time.Minute {
			return scheduler.Permanent(errUpstream)
		}
		return nil
	}))...)
	advanceTo(5 * time.Minute)
}

// failWith returns a handler that fails permanently with err.
func failWith(err error) func(context.Context, string) error {
	return func(context.Context, string) error { return scheduler.Permanent(err) }
}

// The format does not follow from the host, behind which may be a relay or a flow that reads our JSON.
func TestLongWebhook_KeepsItsRequestForAnyHost(t *testing.T) {
	runApp(t, func(t *testing.T, a *app) {
		receivers := map[string]*receiver{
			"https://receiver.invalid/alerts?b=2&a=1": {}, "https://alertmanager.invalid/api/v2/alerts": {},
			"https://open.feishu.invalid/open-apis/bot/v2/hook/1": {}, "https://oapi.dingtalk.invalid/robot/send?access_token=1": {},
		}
		var opts []scheduler.Option
		for url, r := range receivers {
			opts = append(opts, r.option(console.Webhook{URL: url, Source: "shop", Header: http.Header{"Webhook-Id": {"ours"}, "Authorization": {"Bearer 1"}}}))
		}
		a.raiseAndClearAlert(opts...)

		for url, r := range receivers {
			r.want(t, "firing ticks", "resolved ticks")
			var id string
			for _, d := range r.deliveries() {
				var n console.Notification
				var fields map[string]any
				apitest.NoError(t, json.Unmarshal(d.body, &n))
				apitest.NoError(t, json.Unmarshal(d.body, &fields))
				id = cmp.Or(id, n.ID)
				delete(fields, "resolved_at")

				apitest.WantEqual(t, "URL", d.url, url)
				apitest.WantLines(t, "fields", slices.Sorted(maps.Keys(fields)), "alert", "fired_at", "id", "source", "status")
				apitest.WantLines(t, "values", []string{n.ID, n.Source, n.Alert.Level, n.Alert.Title, n.Alert.Values.Schedule, n.Alert.Proof},
					id, "shop", "failed", "digest failed", "digest", errUpstream.Error())
				apitest.WantEqual(t, "header", d.header, http.Header{
					"Webhook-Id": {"ours"}, "Authorization": {"Bearer 1"}, "Content-Type": {"application/json"}, "Idempotency-Key": {id + "-" + n.Status},
				})
			}
		}
	})
}

// Other chat services accept Slack's format, and read only its text.
func TestWebhook_KeepsSlackText(t *testing.T) {
	runApp(t, func(t *testing.T, a *app) {
		var chat receiver
		a.raiseAndClearAlert(chat.option(console.Webhook{Slack: true, Source: "R&D", ConsoleURL: "https://console.invalid"}))

		var titles []string
		for _, d := range chat.deliveries() {
			var message struct {
				Text string `json:"text"`
			}
			apitest.NoError(t, json.Unmarshal(d.body, &message))
			title, rest, _ := strings.Cut(message.Text, "\n")
			titles = append(titles, title)
			if !strings.Contains(rest, errUpstream.Error()) || !strings.Contains(rest, "https://console.invalid/runs/") {
				t.Errorf("got text %q, want the error and a link", rest)
			}
		}
		apitest.WantLines(t, "titles", titles, "[FIRING] R&amp;D: digest failed", "[RESOLVED] R&amp;D: digest failed")
	})
}

func TestLongWebhook_IgnoresBodyOfSuccessfulResponse(t *testing.T) {
	runApp(t, func(t *testing.T, a *app) {
		receivers := make(map[string]*receiver)
		for _, body := range []string{`{"code":200}`, `{"code":1,"msg":"success"}`, `{"errcode":"x"}`, `{"errcode":null}`, `{"status":"queued"}`, `[1]`, "ok", "<html>"} {
			receivers[body] = &receiver{reply: func() io.Reader { return strings.NewReader(body) }}
		}
		receivers["cut off"] = &receiver{reply: func() io.Reader {
			r, w := io.Pipe()
			_ = w.CloseWithError(io.ErrUnexpectedEOF) // it always returns nil
			return r
		}}
		receivers["large"] = &receiver{reply: func() io.Reader { return bytes.NewReader(make([]byte, 2<<20)) }}

		var opts []scheduler.Option
		for _, r := range receivers {
			opts = append(opts, r.option(console.Webhook{URL: fmt.Sprint("https://receiver.invalid/", len(opts))}))
		}
		a.raiseAndClearAlert(opts...)
		for name, r := range receivers {
			t.Log(name)
			r.want(t, "firing ticks", "resolved ticks")
		}
	})
}

// A filter may depend on the time, so its result cannot be cached.
func TestFilter_IsAskedAgainWhileAlertLasts(t *testing.T) {
	runApp(t, func(t *testing.T, a *app) {
		var pager receiver
		a.deploy(scheduler.WithSchedule("digest", scheduler.Cron("1 0 * * *"), notice.With("")), scheduler.WithFunc(notice, failWith(errUpstream)),
			pager.option(console.Webhook{Filter: func(n console.Need) bool { return n.Kind == "ticks" && time.Since(n.Since) > 2*time.Minute }}))
		advanceTo(3 * time.Minute)
		pager.want(t)
		advanceTo(4 * time.Minute)
		pager.want(t, "firing ticks")
	})
}

func TestFilter_SeesAlertAsItIsSent(t *testing.T) {
	runApp(t, func(t *testing.T, a *app) {
		var pager receiver
		var seen sync.Map
		a.deploy(scheduler.WithConcurrency(1), scheduler.WithFunc(notice, succeed), scheduler.WithFunc(onboarding, func(ctx context.Context, _ string) error { return work(ctx, time.Hour) }),
			pager.option(console.Webhook{Filter: func(n console.Need) bool {
				if n.Message != nil {
					t.Errorf("got a structured message in %+v, want none", n)
				}
				seen.Store(n.Text, true)
				return n.Kind == "queue" && strings.Contains(n.Text, "onboarding") // the task that holds the slots
			}}))
		a.enqueue(onboarding.With(""))
		time.Sleep(time.Second)
		a.enqueue(notice.With("", scheduler.InQueue("mail")))
		advanceTo(3 * time.Minute)

		pager.want(t, "firing queue")
		for _, d := range pager.deliveries() {
			var n console.Notification
			apitest.NoError(t, json.Unmarshal(d.body, &n))
			if _, ok := seen.Load(n.Alert.Text); !ok {
				t.Errorf("the filter never got the text %q", n.Alert.Text)
			}
		}
	})
}

func TestLongFilter_AcceptedAlertStillCoversOthers(t *testing.T) {
	runApp(t, func(t *testing.T, a *app) {
		var all, notPerson, muted receiver
		a.deploy(scheduler.WithFunc(notice, fail),
			all.option(console.Webhook{URL: "https://all.invalid", Filter: func(console.Need) bool { return true }}),
			notPerson.option(console.Webhook{URL: "https://pager.invalid", Filter: func(n console.Need) bool { return n.Level != "person" }}),
			muted.option(console.Webhook{URL: "https://muted.invalid", Filter: func(n console.Need) bool { return n.Values.Task != "notice" }}))
		for range 5 {
			a.enqueue(notice.With("", everyTwoMinutes))
		}
		advanceTo(9 * time.Minute)
		all.want(t, "firing cause")
		notPerson.want(t, "firing cause")
		muted.want(t)
	})
}

func TestFilter_MutesScheduleByItsName(t *testing.T) {
	runApp(t, func(t *testing.T, a *app) {
		var pager receiver
		a.raiseAndClearAlert(pager.option(console.Webhook{Filter: func(n console.Need) bool { return n.Values.Schedule != "digest" }}))
		pager.want(t)
	})
}
