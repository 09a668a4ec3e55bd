package webhook

import (
	"cmp"
	"strconv"
	"strings"
	"time"
)

// slackEscaper prevents names and errors from forming mentions or labeled links.
var slackEscaper = strings.NewReplacer("&", "&amp;", "<", "&lt;", ">", "&gt;")

// encodeSlack disables markup and previews. Slack requests each URL in a message unless
// both kinds of preview are off.
func encodeSlack(_ *Endpoint, m *Message, _ time.Time) any {
	text := strings.TrimSpace(join("\n", m.heading(), m.Details, m.Link, m.Output))
	return map[string]any{"text": slackEscaper.Replace(text), "mrkdwn": false, "unfurl_links": false, "unfurl_media": false}
}

// encodeFeishu uses the type post, in which a mention is an element of its own. The type
// text would parse tags.
func encodeFeishu(e *Endpoint, m *Message, now time.Time) any {
	m = m.inert()
	text := cmp.Or(join("\n", m.Details, m.Link, m.Output), m.Title) // a post needs content
	post := map[string]any{"title": m.heading(), "content": [][]map[string]string{{{"tag": "text", "text": text}}}}
	body := map[string]any{"msg_type": "post", "content": map[string]any{"post": map[string]any{"zh_cn": post}}}
	if e.botSecret != "" {
		timestamp := strconv.FormatInt(now.Unix(), 10)
		body["timestamp"], body["sign"] = timestamp, feishuSignature(e.botSecret, timestamp)
	}
	return body
}

// DingTalk blocks a bot for ten minutes after more than 20 messages in one. This spacing
// leaves room for the alerts that each node sends about itself.
const dingTalkSpacing = 4 * time.Second

func encodeDingTalk(_ *Endpoint, m *Message, _ time.Time) any {
	m = m.inert()
	return map[string]any{"msgtype": "text", "text": map[string]string{"content": join("\n", m.heading(), m.Details, m.Link, m.Output)}}
}
