package webhook

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/escapement-go/scheduler/internal/notify"
)

// A chatBot describes a service that rejects a message with status 200 and a nonzero code in the
// body.
type chatBot struct {
	hosts       []string
	codeField   string
	reasonField string

	// errorCodes are inclusive ranges. They identify the service behind a proxy, and exclude
	// the codes with which other APIs report success, such as 1, 200, 10000 and 20000.
	errorCodes [][2]int64

	rateLimits []int64
	hints      map[int64]string // the service's own text might quote a secret
}

var (
	feishuBot = chatBot{
		hosts: []string{"open.feishu.cn", "open.larksuite.com"}, codeField: "code", reasonField: "msg",
		errorCodes: [][2]int64{{9499, 9499}, {11232, 11232}, {19001, 19099}},
		rateLimits: []int64{11232},
		hints: map[int64]string{
			19021: "check the signing key and the clock",
			19022: "check the bot's list of IP addresses",
			19024: "check the bot's keywords",
		},
	}

	// WeCom's bots respond as DingTalk's do.
	dingTalkBot = chatBot{
		hosts: []string{"oapi.dingtalk.com", "qyapi.weixin.qq.com"}, codeField: "errcode", reasonField: "errmsg",
		errorCodes: [][2]int64{{40001, 99999}, {130101, 130101}, {300001, 499999}},
		rateLimits: []int64{130101, 410100},
		hints:      map[int64]string{310000: "check the signing key, the clock, and the bot's keywords and IP addresses"},
	}
)

// errBotRateLimit is a chat bot's equivalent of status 429.
var errBotRateLimit = fmt.Errorf("webhook is over its rate limit, so %w", notify.ErrPaused)

// refusal returns an error if the body of a 2xx response does not confirm a delivery.
// readErr is the error that ended the body early, if any.
//
// An application's own receiver may respond with anything, so its body counts as an error only if
// it has both the fields and one of the error codes of a chat bot.
func (e *Endpoint) refusal(body []byte, readErr error) error {
	var fields map[string]json.RawMessage
	_ = json.Unmarshal(body, &fields) // any other body has no fields

	if bot := e.format.bot; bot != nil {
		code, ok := bot.code(fields)
		if !ok && (len(body) > 0 || readErr != nil) {
			return errors.New("webhook responded without a result code")
		}
		return bot.refusal(code)
	}

	host := strings.ToLower(e.url.Hostname())
	for _, bot := range []*chatBot{&feishuBot, &dingTalkBot} {
		code, _ := bot.code(fields)
		known := fields[bot.reasonField] != nil && slices.ContainsFunc(bot.errorCodes, func(r [2]int64) bool { return r[0] <= code && code <= r[1] })
		if code != 0 && (known || slices.Contains(bot.hosts, host)) {
			return fmt.Errorf("%w; the receiver may need another format than %s", bot.refusal(code), e.name)
		}
	}
	if host == "slack.com" && string(fields["ok"]) == "false" { // its Web API, unlike its webhooks
		return fmt.Errorf("webhook %w in the body of its response", notify.ErrRejected)
	}
	return nil
}

// code returns the result code among the fields of a response.
func (b *chatBot) code(fields map[string]json.RawMessage) (code int64, ok bool) {
	var number json.Number // accepts a quoted number too
	if json.Unmarshal(fields[b.codeField], &number) != nil {
		return 0, false
	}
	code, err := number.Int64()
	return code, err == nil
}

// refusal returns the error for a result code, or nil for zero.
func (b *chatBot) refusal(code int64) error {
	switch {
	case code == 0:
		return nil
	case code < 0: // the service is busy
		return fmt.Errorf("webhook responded with code %d", code)
	case slices.Contains(b.rateLimits, code):
		return fmt.Errorf("%w (code %d)", errBotRateLimit, code)
	case b.hints[code] != "":
		return fmt.Errorf("webhook %w with code %d; %s", notify.ErrRejected, code, b.hints[code])
	}
	return fmt.Errorf("webhook %w with code %d", notify.ErrRejected, code)
}
