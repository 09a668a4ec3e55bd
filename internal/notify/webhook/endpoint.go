// Package webhook posts alerts over HTTP, in the format and with the signature that
// their receiver expects, and decides from the response whether they were accepted.
package webhook

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/escapement-go/scheduler/internal/setting"
)

// The names of the formats.
const (
	JSON         = "json"
	Slack        = "slack"
	Alertmanager = "alertmanager"
	PagerDuty    = "pagerduty"
	Feishu       = "feishu"
	DingTalk     = "dingtalk"
)

// Traits are the properties of a receiver that decide which messages it gets.
type Traits struct {
	ReadByPeople bool // no program routes its messages, so related alerts can be merged
	KeepsState   bool // it shows an alert until that is resolved, and needs [Message.Labels]
	LosesState   bool // it needs [Sender.Refresh]
}

// A format describes one kind of receiver.
type format struct {
	Traits

	// encode returns the request body for m. now is the time of the request.
	encode func(e *Endpoint, m *Message, now time.Time) any

	bot     *chatBot      // set if the receiver has its own signatures and result codes
	spacing time.Duration // between requests; zero for defaultSpacing
}

var formats = map[string]*format{
	JSON:         {encode: func(_ *Endpoint, m *Message, _ time.Time) any { return m.JSON }},
	Slack:        {encode: encodeSlack, Traits: Traits{ReadByPeople: true}},
	Alertmanager: {encode: encodeAlertmanager, Traits: Traits{KeepsState: true, LosesState: true}},
	PagerDuty:    {encode: encodePagerDuty, Traits: Traits{ReadByPeople: true, KeepsState: true}},
	Feishu:       {encode: encodeFeishu, Traits: Traits{ReadByPeople: true}, bot: &feishuBot},
	DingTalk:     {encode: encodeDingTalk, Traits: Traits{ReadByPeople: true}, bot: &dingTalkBot, spacing: dingTalkSpacing},
}

// A Config holds the settings of a webhook. All but Format may be secret.
type Config struct {
	URL        string
	Format     string // empty for JSON
	SigningKey string
	Header     http.Header

	URLSetting setting.Name // names URL in errors
}

// An Endpoint is a valid [Config]. It is immutable.
type Endpoint struct {
	Traits

	ID   string // distinguishes receivers without revealing their URLs
	Host string // with the port, if the URL has one

	name   string // of the format
	format *format
	url    *url.URL
	header http.Header

	routingKey   string   // for PagerDuty
	botSecret    string   // for a chat bot
	standardKeys [][]byte // for any other receiver
}

// NewEndpoint validates c. Its errors come from [setting.Errorf], wrap invalid, and
// quote no secret.
func NewEndpoint(c Config, invalid error) (*Endpoint, error) {
	u, err := url.Parse(c.URL)
	if err != nil || u.Hostname() == "" || u.Scheme != "http" && u.Scheme != "https" {
		return nil, setting.Errorf("%v must be an absolute http or https URL: %w", c.URLSetting, invalid)
	}
	name := cmp.Or(c.Format, JSON)
	f, ok := formats[name]
	if !ok {
		names := strings.Join(slices.Sorted(maps.Keys(formats)), ", ")
		return nil, setting.Errorf("%v must be one of %s, got %q: %w", setting.WebhookFormat, names, name, invalid)
	}
	e := &Endpoint{Traits: f.Traits, ID: endpointID(name, c.URL), Host: u.Host, name: name, format: f, url: u, header: c.Header.Clone()}

	switch name {
	case Alertmanager:
		if u.Path == "" || u.Path == "/" {
			u.Path = alertmanagerPath
		}
	case PagerDuty:
		if e.routingKey = takeRoutingKey(u); e.routingKey == "" {
			return nil, setting.Errorf("%v must end in ?routing_key=INTEGRATION_KEY for PagerDuty: %w", c.URLSetting, invalid)
		}
	}

	if f.bot != nil {
		e.botSecret = strings.TrimSpace(c.SigningKey)
	} else if e.standardKeys, ok = parseStandardKeys(c.SigningKey); !ok {
		return nil, setting.Errorf("%v must be whsec_ followed by 24 to 64 random bytes in base64: %w", setting.WebhookSigningKey, invalid)
	}
	return e, nil
}

// endpointID returns the ID under which a receiver's incidents are stored. Releases that
// have only JSON and Slack must not take over the incidents of other formats.
func endpointID(name, rawURL string) string {
	if name != JSON && name != Slack {
		rawURL = name + " " + rawURL
	}
	return fmt.Sprintf("%.8x", sha256.Sum256([]byte(rawURL)))
}
