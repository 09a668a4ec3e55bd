package notify_test

import (
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/escapement-go/scheduler/internal/notify"
	"github.com/escapement-go/scheduler/internal/notify/webhook"
)

const hookURL = "https://hook.invalid/?routing_key=s3cret"

var neutralizingFormats = []string{"alertmanager", "pagerduty", "feishu", "dingtalk"}

func newEndpoint(t *testing.T, c webhook.Config) *webhook.Endpoint {
	t.Helper()
	e, err := webhook.NewEndpoint(c, errors.ErrUnsupported)
	if err != nil {
		t.Fatal(err)
	}
	return e
}

func newMessage() *webhook.Message {
	return &webhook.Message{
		ID: "ID", Key: "ID-firing", FiredAt: time.Now().UTC(), Title: "shop: pay failed", Details: "It failed.\nexit 1", Link: "https://console.invalid/runs/1", Output: "output",
		Labels: webhook.AddLabels(nil, notify.Labels{"alertname": "job", "severity": "critical", "source": "shop", "task": "pay", "queue": ""}),
	}
}

func respond(body string) *http.Response {
	return &http.Response{StatusCode: http.StatusOK, Body: io.NopCloser(strings.NewReader(body))}
}

// capture returns the request that sends m, and its body.
func capture(t *testing.T, c webhook.Config, m *webhook.Message) (req *http.Request, body string) {
	t.Helper()
	sender := webhook.Sender{Endpoint: newEndpoint(t, c), Transport: transportFunc(func(r *http.Request) (*http.Response, error) {
		data, err := io.ReadAll(r.Body)
		req, body = r, string(data)
		return respond(""), err
	})}
	if err := sender.Send(t.Context(), m); err != nil {
		t.Fatal(err)
	}
	return req, body
}

func decode(t *testing.T, text string) (v any) {
	t.Helper()
	if err := json.Unmarshal([]byte(text), &v); err != nil {
		t.Fatalf("%s: %v", text, err)
	}
	return v
}

func TestWebhook_Formats(t *testing.T) {
	const (
		text  = `It failed.\nexit 1\nhttps://console.invalid/runs/1\noutput`
		alert = `"labels": {"alertname": "job", "severity": "critical", "source": "shop", "task": "pay"},
			"annotations": {"summary": "shop: pay failed: It failed.", "description": "It failed.\nexit 1\noutput"}, "generatorURL": "https://console.invalid/runs/1"`
	)
	for _, c := range []struct {
		format   string
		resolved bool
		url      string
		want     string
	}{
		{"slack", false, hookURL, `{"text": "[FIRING] shop: pay failed\n` + text + `", "mrkdwn": false, "unfurl_links": false, "unfurl_media": false}`},
		{"dingtalk", true, hookURL, `{"msgtype": "text", "text": {"content": "[RESOLVED] shop: pay failed\n` + text + `"}}`},
		{"feishu", false, hookURL, `{"msg_type": "post", "content": {"post": {"zh_cn": {"title": "[FIRING] shop: pay failed", "content": [[{"tag": "text", "text": "` + text + `"}]]}}}}`},
		{"pagerduty", false, "https://hook.invalid/", `{"routing_key": "s3cret", "event_action": "trigger", "dedup_key": "ID",
			"links": [{"href": "https://console.invalid/runs/1", "text": "Open the console"}],
			"payload": {"summary": "shop: pay failed: It failed.", "source": "shop", "severity": "critical", "timestamp": "2000-01-01T00:00:00Z", "class": "job", "component": "pay",
				"custom_details": {"alertname": "job", "severity": "critical", "source": "shop", "task": "pay", "description": "It failed.\nexit 1\noutput"}}}`},
		{"pagerduty", true, "https://hook.invalid/", `{"routing_key": "s3cret", "event_action": "resolve", "dedup_key": "ID"}`},
		{"alertmanager", false, "https://hook.invalid/api/v2/alerts?routing_key=s3cret", `[{` + alert + `, "startsAt": "2000-01-01T00:00:00Z", "endsAt": "2000-01-31T01:00:00Z"}]`},
		{"alertmanager", true, "https://hook.invalid/api/v2/alerts?routing_key=s3cret", `[{` + alert + `, "startsAt": "1999-12-31T01:00:00Z", "endsAt": "1999-12-31T01:00:00Z"},
			{` + alert + `, "startsAt": "2000-01-01T00:00:00Z", "endsAt": "2000-01-01T01:00:00Z"}]`},
	} {
		synctest.Test(t, func(t *testing.T) {
			m := newMessage()
			if time.Sleep(time.Hour); c.resolved {
				m.ResolvedAt = time.Now().UTC()
			}
			req, body := capture(t, webhook.Config{URL: hookURL, Format: c.format}, m)
			if diff := cmp.Diff(decode(t, c.want), decode(t, body)); diff != "" || req.URL.String() != c.url {
				t.Errorf("%s: got URL %s, want %s; body (-want +got):\n%s", c.format, req.URL, c.url, diff)
			}
		})
	}
}

func TestWebhook_TextFormsNoLinkOrMention(t *testing.T) {
	for text, want := range map[string]string{
		"backup && curl https://ping.example/id":  "backup && curl https[:]//ping[.]example/id",
		"HTTP://monitor:80/id?next=http://a.b/":   "HTTP[:]//monitor:80/id?next=http[:]//a[.]b/",
		"curl hc.ping.example/id 192.0.2.1:80/id": "curl hc[.]ping[.]example/id 192[.]0[.]2[.]1:80/id",
		"www.ping.example ping.example?id":        "www[.]ping[.]example ping[.]example?id",
		"<at user_id=all></at> <!channel> <@U1>":  "＜at user_id=all>＜/at> ＜!channel> ＜＠U1>",
		"<<!here> @all,@here [pay](//evil)":       "<＜!here> ＠all,＠here [pay] (//evil)",
		"ops@example.com: 1.5/s < 2 in backup.sh": "ops@example.com: 1.5/s < 2 in backup.sh",
	} {
		for _, format := range neutralizingFormats {
			m := newMessage()
			m.Title, m.Details, m.Output = text, text, text
			m.Labels = webhook.AddLabels(nil, notify.Labels{"subject": text})
			_, body := capture(t, webhook.Config{URL: hookURL, Format: format}, m)
			if strings.Count(body, want) < 3 || want != text && strings.Contains(body, text) || !strings.Contains(body, m.Link) {
				t.Errorf("%s: got %s, want %q in each part, and the console's link", format, body, want)
			}
		}
	}
}

func TestLongWebhook_StaysWithinSizeLimits(t *testing.T) {
	for _, filler := range []string{`"`, "&", "\u2028", "界", "<a.io/"} {
		m := newMessage()
		long := "first" + strings.Repeat(filler, 5000) + "last"
		m.Title, m.Details, m.Output = long, long, long
		for _, format := range []string{"feishu", "dingtalk"} {
			_, body := capture(t, webhook.Config{URL: hookURL, Format: format, SigningKey: "key"}, m)
			if len(body) > 20_000 || strings.Count(body, "first") != 3 || strings.Count(body, "last") != 3 || strings.Contains(body, `\ufffd`) {
				t.Errorf("%s with %q: got %d bytes, want at most 20,000 with both ends of each part", format, filler, len(body))
			}
		}

		_, body := capture(t, webhook.Config{URL: hookURL, Format: "pagerduty"}, m)
		if summary := decode(t, body).(map[string]any)["payload"].(map[string]any)["summary"].(string); len(summary) > 1024 {
			t.Errorf("with %q: got a summary of %d bytes, want at most 1,024", filler, len(summary))
		}
	}
}

// The signatures were computed with the Python library of the Standard Webhooks
// specification, and with openssl by the formulas of Feishu and DingTalk.
func TestWebhook_Signatures(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newMessage()
		m.JSON = map[string]string{"title": "支付 <failed>"}
		keys := "whsec_" + strings.Repeat("AAAA", 8) + " whsec_" + strings.Repeat("/+09", 16)
		req, _ := capture(t, webhook.Config{URL: hookURL, SigningKey: keys}, m)
		got := []string{req.Header.Get("Webhook-Id"), req.Header.Get("Webhook-Timestamp"), req.Header.Get("Webhook-Signature")}

		_, body := capture(t, webhook.Config{URL: hookURL, Format: "feishu", SigningKey: "secret"}, m)
		fields := decode(t, body).(map[string]any)
		got = append(got, fields["timestamp"].(string), fields["sign"].(string))

		req, _ = capture(t, webhook.Config{URL: "https://hook.invalid/?access_token=t", Format: "dingtalk", SigningKey: "SECret"}, m)
		got = append(got, req.URL.RawQuery)

		want := []string{
			"ID-firing", "946684800", "v1,PgCfi0V5jaW+0/GFHh7Y3j85E8bY62l4bFk9Qtge8t8= v1,/AyP468BCbJE+Ubqs2Mt9f5sZbtT9+u4m5UMIi4C3lc=",
			"946684800", "fmeIbjaxHeICnrp4//26neQSJ2doocp8NXSXmQ2Ycz4=",
			"access_token=t&sign=YNOAvuYaWL5Gg3S75EiSl%2FsZmxz5Lay88CINhwuPg4M%3D&timestamp=946684800000",
		}
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("(-want +got):\n%s", diff)
		}
	})
}

func TestWebhook_RefusalInBody(t *testing.T) {
	retried := errors.New("any other error")
	for _, c := range []struct {
		format, host, body string
		want               error
	}{
		{"json", "hook.invalid", `{"code":200,"msg":"ok","data":{}}`, nil},
		{"json", "hook.invalid", `{"code":20000,"msg":"ok"}`, nil},
		{"json", "hook.invalid", `{"code":19002}`, nil},
		{"json", "hook.invalid", `{"errcode":200,"errmsg":"ok"}`, nil},
		{"slack", "hook.invalid", `{"ok":false,"error":"duplicate"}`, nil},
		{"json", "hook.invalid", `{"errcode":310000,"errmsg":"s3cret"}`, notify.ErrRejected},
		{"slack", "hook.invalid", `{"errcode":40008,"errmsg":"s3cret"}`, notify.ErrRejected},
		{"json", "hook.invalid", `{"code":19002,"msg":"s3cret"}`, notify.ErrRejected},
		{"json", "open.feishu.cn", `{"code":7}`, notify.ErrRejected},
		{"slack", "slack.com", `{"ok":false,"error":"s3cret"}`, notify.ErrRejected},
		{"feishu", "hook.invalid", `{"StatusCode":0,"code":0,"msg":"success"}`, nil},
		{"feishu", "hook.invalid", `{"code":7}`, notify.ErrRejected},
		{"feishu", "hook.invalid", `{"code":11232}`, notify.ErrPaused},
		{"feishu", "hook.invalid", `<html>s3cret`, retried},
		{"dingtalk", "hook.invalid", `{"errcode":0,"errmsg":"ok"}`, nil},
		{"dingtalk", "hook.invalid", `{"errcode":"400101"}`, notify.ErrRejected},
		{"dingtalk", "hook.invalid", `{"errcode":410100}`, notify.ErrPaused},
		{"dingtalk", "hook.invalid", `{"errcode":-1}`, retried},
		{"dingtalk", "hook.invalid", `{"errcode":null}`, retried},
	} {
		sender := webhook.Sender{Endpoint: newEndpoint(t, webhook.Config{URL: "https://" + c.host, Format: c.format}), Transport: &scriptedTransport{respond(c.body)}}
		err := sender.Send(t.Context(), newMessage())
		got := err
		if err != nil && !errors.Is(err, notify.ErrRejected) && !errors.Is(err, notify.ErrPaused) {
			got = retried
		}
		if !errors.Is(got, c.want) || err != nil && strings.Contains(err.Error(), "s3cret") {
			t.Errorf("%s from %s in format %s: got %v, want %v", c.body, c.host, c.format, err, c.want)
		}
	}
}

func TestWebhook_StalledBodyFailsOnlyForBots(t *testing.T) {
	for format, fails := range map[string]bool{"json": false, "slack": false, "feishu": true} {
		synctest.Test(t, func(t *testing.T) {
			stalled, _ := io.Pipe()
			sender := webhook.Sender{Endpoint: newEndpoint(t, webhook.Config{URL: hookURL, Format: format}), Transport: &scriptedTransport{{StatusCode: http.StatusOK, Body: stalled}}}
			if err := sender.Send(t.Context(), newMessage()); (err != nil) != fails {
				t.Errorf("%s: got %v", format, err)
			}
		})
	}
}

func TestWebhook_ErrorOmitsURLOfInnerClient(t *testing.T) {
	sender := webhook.Sender{Endpoint: newEndpoint(t, webhook.Config{URL: hookURL}), Transport: transportFunc(func(r *http.Request) (*http.Response, error) {
		return nil, &url.Error{Op: "Post", URL: r.URL.String(), Err: io.EOF}
	})}
	if err := sender.Send(t.Context(), newMessage()); !errors.Is(err, io.EOF) || strings.Contains(err.Error(), "s3cret") {
		t.Errorf("got %v, want EOF without the URL", err)
	}
}

func TestWebhook_ObeysRateLimitOfDingTalk(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		requests, response := 0, `{"errcode":0}`
		sender := webhook.Sender{Endpoint: newEndpoint(t, webhook.Config{URL: hookURL, Format: "dingtalk"}), Transport: transportFunc(func(*http.Request) (*http.Response, error) {
			requests++
			return respond(response), nil
		})}
		for start := time.Now(); time.Since(start) < time.Minute; {
			if err := sender.Send(t.Context(), newMessage()); err != nil {
				t.Fatal(err)
			}
		}
		if requests > 20 {
			t.Errorf("sent %d messages in a minute, want at most 20", requests)
		}

		requests, response = 0, `{"errcode":410100}`
		for range 5 {
			if err := sender.Send(t.Context(), newMessage()); !errors.Is(err, notify.ErrPaused) {
				t.Errorf("got %v, want ErrPaused", err)
			}
			time.Sleep(10 * time.Second)
		}
		if requests != 1 {
			t.Errorf("sent %d messages over the limit, want 1", requests)
		}
	})
}
