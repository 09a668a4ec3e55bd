package notify

import (
	"context"
	"errors"
	"log/slog"
	"time"
)

var (
	// ErrRejected means that the receiver objects to a message or to its credentials,
	// so that repeating it is unlikely to help.
	ErrRejected = errors.New("rejected the message")

	// ErrPaused means that no message may be sent now. Any other error may concern
	// only one message, because firewalls judge each by its content.
	ErrPaused = errors.New("sending is paused")
)

// RequestTimeout limits each request to a receiver.
const RequestTimeout = 10 * time.Second

// A Message is a notification as plain text. Its text may come from users and jobs.
type Message struct {
	ID       string // the same for each attempt to send the message
	FirstID  string // of the first message about its incident
	To       string
	Resolved bool
	Title    string
	Body     string
}

// A SendFunc sends a message once. Its error may wrap [ErrRejected] or [ErrPaused].
// It need not be safe for concurrent use.
type SendFunc func(context.Context, Message) error

// A MailChannel receives the console's alerts as a webhook does.
type MailChannel struct {
	ConsoleURL string
	Recipients func(task string) []string  // task is empty if the alert concerns none
	NewSender  func(*slog.Logger) SendFunc // called once per goroutine that sends
}
