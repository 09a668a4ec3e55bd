package mail

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net"
	"strings"
	"time"

	gomail "github.com/wneessen/go-mail"

	"github.com/escapement-go/scheduler/internal/notify"
	"github.com/escapement-go/scheduler/internal/taskinfo"
)

const (
	// The pause after a failure doubles within these limits, because servers ban
	// clients that keep repeating a wrong password or address.
	minPause = 5 * time.Second
	maxPause = 5 * time.Minute

	// maxUnconfirmed limits the copies of a message that a server takes without a reply.
	// Each has probably arrived.
	maxUnconfirmed = 3

	// forgetAfter is when a message that is no longer retried counts as expired.
	forgetAfter = 24 * time.Hour

	keyRecipient = "recipient"
	keyError     = "error"
)

// A Config specifies the mail server, sender and recipients.
type Config struct {
	Server   *Server
	From     string
	To       []string          // default recipients
	Commands *taskinfo.Catalog // may name other recipients for a task; may be nil

	// Dial connects to the server. nil means TCP.
	Dial func(ctx context.Context, network, address string) (net.Conn, error)
}

// NewSender returns a function that mails a message to its recipient. While it pauses
// after a failure, it returns that error again.
func (c *Config) NewSender(log *slog.Logger) notify.SendFunc {
	return (&sender{Config: c, log: log, failed: make(map[delivery]backoff)}).send
}

// Recipients returns the addresses for alerts about task, which may be empty.
func (c *Config) Recipients(task string) []string {
	if command := c.Commands.All()[task]; command.NoMail || len(command.MailTo) > 0 {
		return command.MailTo
	}
	return c.To
}

type sender struct {
	*Config
	log        *slog.Logger
	connection backoff
	failed     map[delivery]backoff
}

type delivery struct{ message, recipient string }

func (s *sender) send(ctx context.Context, m notify.Message) error {
	key := delivery{m.ID, m.To}
	retry := s.failed[key]
	for _, b := range []backoff{s.connection, retry} {
		if time.Now().Before(b.until) {
			return b.err
		}
	}
	maps.DeleteFunc(s.failed, func(_ delivery, b backoff) bool { return time.Since(b.until) > forgetAfter })

	msg, err := compose(&m, s.From)
	if err != nil {
		return err
	}
	ctx, hangUp := context.WithCancel(ctx)
	defer hangUp()
	session, err := s.connect(ctx)
	if err != nil {
		s.connection.fail(fmt.Errorf("%w, so %w", err, notify.ErrPaused))
		return s.connection.err
	}
	defer quit(session)
	s.connection = backoff{}

	if err := transmit(session, msg); err != nil {
		retry.fail(fmt.Errorf("recipient %s: %w", m.To, err))
		if retry.unconfirmed < maxUnconfirmed {
			s.failed[key] = retry
			return retry.err
		}
		s.log.WarnContext(ctx, "mail server never confirmed a message; assuming that it arrived", keyRecipient, m.To, keyError, err)
	}
	delete(s.failed, key)
	return nil
}

// compose returns m as a plain text mail.
func compose(m *notify.Message, from string) (*gomail.Msg, error) {
	const idDomain = "@escapement.invalid"
	subject := "[escapement] " + m.Title
	if m.Resolved {
		subject = "[escapement] Resolved: " + m.Title
	}

	msg := gomail.NewMsg(gomail.WithNoDefaultUserAgent())
	msg.Subject(fmt.Sprintf("%.200s", strings.Join(strings.Fields(subject), " ")))
	msg.SetMessageIDWithValue(m.ID + idDomain)
	if m.FirstID != m.ID {
		msg.SetGenHeader(gomail.HeaderInReplyTo, "<"+m.FirstID+idDomain+">")
		msg.SetGenHeader(gomail.HeaderReferences, "<"+m.FirstID+idDomain+">")
	}
	msg.SetGenHeader("Auto-Submitted", "auto-generated") // suppresses vacation replies
	msg.SetBodyString(gomail.TypeTextPlain, m.Body+"\n")
	return msg, errors.Join(msg.From(from), msg.To(m.To))
}

// A backoff repeats an error until the next attempt is due.
type backoff struct {
	err         error
	pause       time.Duration
	until       time.Time
	unconfirmed int // failures with errUnconfirmed
}

func (b *backoff) fail(err error) {
	b.pause = min(max(2*b.pause, minPause), maxPause)
	if errors.Is(err, errUnconfirmed) {
		b.unconfirmed++
		b.pause = maxPause // a brief fault must not use up the copies
	}
	b.err, b.until = err, time.Now().Add(b.pause)
}
