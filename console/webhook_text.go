package console

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
	"unicode"
)

// slackEscaper prevents names and errors from forming mentions or labeled links.
var slackEscaper = strings.NewReplacer("&", "&amp;", "<", "&lt;", ">", "&gt;")

// slackMessage returns n as a Slack payload with markup disabled.
func (n *Notification) slackMessage() map[string]any {
	title := n.Alert.Title
	if n.Source != "" {
		title = n.Source + ": " + title
	}
	text := strings.TrimSpace("[" + strings.ToUpper(n.Status) + "] " + title + "\n" + n.body())
	return map[string]any{"text": slackEscaper.Replace(text), "mrkdwn": false, "unfurl_links": false}
}

// body returns everything but n's title as plain text. The output comes last and is
// indented, so that it cannot pass for another part of the message.
func (n *Notification) body() string {
	labeled := func(label, text string) string {
		if text == "" {
			return ""
		}
		return label + strings.ReplaceAll(text, "\n", "\n    ")
	}
	lines := []string{
		labeled("Sites: ", n.Alert.siteList()), n.Alert.Text, n.Alert.Proof,
		labeled("Command: ", n.Command), labeled("Description: ", n.Description), cmp.Or(n.RunURL, n.ConsoleURL),
		labeled("\nEnd of the output:\n    ", n.Output),
	}
	return printable(strings.Join(slices.DeleteFunc(lines, func(line string) bool { return line == "" }), "\n"))
}

// mailBody returns [Notification.body] with the times that a chat would show automatically.
func (n *Notification) mailBody() string {
	const layout = "2006-01-02 15:04:05 MST"
	head := n.Alert.Title + "\nTime: " + cmp.Or(n.Alert.Since, n.FiredAt).UTC().Format(layout)
	if !n.ResolvedAt.IsZero() {
		head = "Resolved at " + n.ResolvedAt.UTC().Format(layout) + ". The alert was:\n\n" + head
	}
	return printable(head) + "\n\n" + n.body()
}

var terminalEscape = regexp.MustCompile(`\x1b\[[0-?]*[ -/]*[@-~]`)

// printable removes colors and control characters, other than tabs and line feeds. A
// carriage return, as in a progress bar, becomes a space.
func printable(text string) string {
	return strings.Map(func(r rune) rune {
		switch {
		case r == '\r':
			return ' '
		case r != '\n' && r != '\t' && unicode.In(r, unicode.Cc, unicode.Bidi_Control):
			return -1
		}
		return r
	}, terminalEscape.ReplaceAllString(text, ""))
}
