package service

import (
	"net/http"
	"regexp"
	"strings"

	"github.com/escapement-go/scheduler/console"
)

// loadWebhooks reads the receivers of alerts. The format, key and header apply only to
// WEBHOOK_URL, so that its credentials are not sent to Slack.
func loadWebhooks(env *Env, consoleURL string) (hooks []console.Webhook) {
	omitOutput := env.flag("WEBHOOK_OMIT_OUTPUT")
	env.requiredBy("WEBHOOK_URL", "WEBHOOK_FORMAT", "WEBHOOK_SIGNING_KEY", "WEBHOOK_HEADER")

	if url := env.Get("WEBHOOK_URL"); url != "" {
		hooks = append(hooks, console.Webhook{
			URL: url, Format: env.Get("WEBHOOK_FORMAT"), SigningKey: env.Get("WEBHOOK_SIGNING_KEY"), Header: loadHeader(env, "WEBHOOK_HEADER"),
			ConsoleURL: consoleURL, OmitOutput: omitOutput,
		})
	}
	if url := env.Get("SLACK_WEBHOOK_URL"); url != "" {
		hooks = append(hooks, console.Webhook{URL: url, Slack: true, ConsoleURL: consoleURL, OmitOutput: omitOutput})
	}
	return hooks
}

var headerLine = regexp.MustCompile(`^([\w!#$%&'*+.^|~-]+):[ \t]*([\t\PC]+)$`)

// loadHeader parses a secret with one header per line. Its error omits the value.
func loadHeader(env *Env, name string) http.Header {
	header := make(http.Header)
	for line := range strings.Lines(env.Get(name)) {
		m := headerLine.FindStringSubmatch(strings.TrimSpace(line))
		if m == nil {
			env.errorf("%s must have the form Name: value, with one header per line", env.Label(name))
			return nil
		}
		header.Add(m[1], m[2])
	}
	return header
}
