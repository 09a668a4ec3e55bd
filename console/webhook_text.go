package console

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/escapement-go/scheduler/internal/alerting"
	"github.com/escapement-go/scheduler/internal/health"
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
	return alerting.Printable(strings.Join(slices.DeleteFunc(lines, func(line string) bool { return line == "" }), "\n"))
}

// mailBody returns [Notification.body] with the times that a chat would show automatically.
func (n *Notification) mailBody() string {
	const layout = "2006-01-02 15:04:05 MST"
	head := n.Alert.Title + "\nTime: " + cmp.Or(n.Alert.Since, n.FiredAt).UTC().Format(layout)
	if !n.ResolvedAt.IsZero() {
		head = "Resolved at " + n.ResolvedAt.UTC().Format(layout) + ". The alert was:\n\n" + head
	}
	return alerting.Printable(head) + "\n\n" + n.body()
}

// siteList names the first sites of an alert that has several.
func (n *Need) siteList() string {
	if n.Values.Sites == nil || len(*n.Values.Sites) < 2 {
		return ""
	}
	names := *n.Values.Sites
	if len(names) <= health.MaxListed {
		return strings.Join(names, ", ")
	}
	return fmt.Sprintf("%s and %d more", strings.Join(names[:health.MaxListed], ", "), n.Values.Count-health.MaxListed)
}
