package webhook

import (
	"regexp"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/escapement-go/scheduler/internal/notify"
)

// A Message reports that an incident has opened, changed or ended. Its text may come
// from users and jobs, but has no control characters other than tabs and line feeds.
type Message struct {
	ID  string // of the incident
	Key string // the same for each attempt to send the message; it has no dots

	FiredAt    time.Time
	ResolvedAt time.Time // zero while the incident lasts

	// Labels has the results of [AddLabels], if the receiver [Traits.KeepsState].
	Labels []notify.Labels

	// These are the parts of the text, in order. All but Title may be empty.
	Title   string
	Details string
	Link    string // to the console
	Output  string

	JSON any // the body in the format of that name
}

// These limits are in bytes. JSON escaping at most doubles the size of text, so a whole message
// stays within the 20,000 bytes that Feishu and DingTalk accept.
const (
	maxTitle   = 500
	maxDetails = 3500
	maxLink    = 500
	maxOutput  = 4500
)

func (m *Message) resolved() bool { return !m.ResolvedAt.IsZero() }

// heading returns the title with the status.
func (m *Message) heading() string {
	if m.resolved() {
		return "[RESOLVED] " + m.Title
	}
	return "[FIRING] " + m.Title
}

// summary returns the title and the first line of the details.
func (m *Message) summary() string {
	line, _, _ := strings.Cut(m.Details, "\n")
	return strings.ReplaceAll(join(": ", m.Title, shorten(line, maxTitle)), "\n", " ")
}

// inert returns a copy of m whose text is [neutralize]d and within the limits.
func (m *Message) inert() *Message {
	out := *m
	out.Title = shorten(neutralize(m.Title), maxTitle)
	out.Details = shorten(neutralize(m.Details), maxDetails)
	out.Output = shorten(neutralize(m.Output), maxOutput)
	if len(m.Link) > maxLink {
		out.Link = ""
	}
	return &out
}

var (
	// linkStart matches a URL up to its path. Chats also detect one without a scheme.
	linkStart = regexp.MustCompile(`(?i)://[^\s/?#]*|\bwww\.[^\s/?#]+|` +
		`(?:(?:[\pL\pN_-]+\.)+(?:\pL{2,}|xn--[a-z0-9-]+)\.?|\d+\.\d+\.\d+\.\d+)(?::\d+)?[/?]`)
	linkBreaker = strings.NewReplacer("://", "[:]//", ".", "[.]")

	// markupStart matches the start of a tag, a mention or the target of a Markdown link.
	markupStart   = regexp.MustCompile(`<[^\s\d<=-]|\B@|\]\(`)
	markupBreaker = strings.NewReplacer("<", "＜", "@", "＠", "](", "] (")
)

// neutralize rewrites text so that no chat finds a link, tag or mention in it. A chat may
// request a link for a preview, which would ping the monitor in a failed job's command.
// Only Slack has a switch for that, and alert managers pass text on to any chat.
func neutralize(text string) string {
	text = linkStart.ReplaceAllStringFunc(text, linkBreaker.Replace)
	return markupStart.ReplaceAllStringFunc(text, markupBreaker.Replace)
}

// shorten removes the middle of text if it exceeds limit bytes.
func shorten(text string, limit int) string {
	const gap = " … "
	if len(text) <= limit {
		return text
	}
	head := (limit - len(gap)) / 2
	tail := len(text) - head
	for head > 0 && !utf8.RuneStart(text[head]) {
		head--
	}
	// An @ from within a word would become a mention.
	for tail < len(text) && (!utf8.RuneStart(text[tail]) || text[tail] == '@') {
		tail++
	}
	return text[:head] + gap + text[tail:]
}

// join is [strings.Join] for the parts that are not empty.
func join(separator string, parts ...string) string {
	return strings.Join(slices.DeleteFunc(parts, func(part string) bool { return part == "" }), separator)
}
