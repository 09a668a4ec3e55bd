package console

import (
	"context"
	"errors"
	"io"
	"mime"
	"net/http"
	"sync"
	"time"
)

const (
	heartbeatInterval = 15 * time.Second // keeps proxies from closing an idle stream
	writeTimeout      = 10 * time.Second // per message
)

// A streamResponse is written incrementally, without the request timeout.
type streamResponse struct {
	write     func(w io.Writer, flush func() error) error
	mediaType string
	filename  string // download file name; "" to display inline
}

func (s *streamResponse) send(q *apiRequest) {
	s.setHeaders(q.w.Header())
	w := deadlineWriter{q.w, http.NewResponseController(q.w)}
	_ = s.write(w, w.flush) // the status is already sent, so errors cannot be reported
}

func (s *streamResponse) setHeaders(h http.Header) {
	h.Set("Content-Type", s.mediaType)
	h.Set("Cache-Control", "no-store")
	if s.filename != "" {
		h.Set("Content-Disposition", mime.FormatMediaType("attachment", map[string]string{"filename": s.filename}))
	}
	h.Set("X-Accel-Buffering", "no") // disable nginx response buffering
}

// A deadlineWriter sets a deadline for each write and clears it afterward, because
// in HTTP/2 an expired deadline closes even an idle stream. The first write also
// overrides the server's WriteTimeout.
type deadlineWriter struct {
	w          http.ResponseWriter
	controller *http.ResponseController
}

func (d deadlineWriter) Write(data []byte) (int, error) {
	d.setDeadline(time.Now().Add(writeTimeout))
	defer d.setDeadline(time.Time{})
	return d.w.Write(data)
}

func (d deadlineWriter) flush() error {
	d.setDeadline(time.Now().Add(writeTimeout))
	defer d.setDeadline(time.Time{})
	if err := d.controller.Flush(); !errors.Is(err, http.ErrNotSupported) {
		return err
	}
	return nil // the data is sent when the response ends
}

func (d deadlineWriter) setDeadline(deadline time.Time) { _ = d.controller.SetWriteDeadline(deadline) } // not every server supports deadlines

// A serverShutdownWatcher cancels streams when their [http.Server] shuts down. Otherwise
// Shutdown would wait for them indefinitely.
type serverShutdownWatcher struct {
	mu      sync.Mutex // guards servers
	servers map[*http.Server]context.Context
}

var errServerShutdown = errors.New("server is shutting down")

// watch returns a request context that is also canceled on server shutdown.
func (s *serverShutdownWatcher) watch(r *http.Request) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancelCause(r.Context())
	server, _ := r.Context().Value(http.ServerContextKey).(*http.Server)
	if server == nil {
		return ctx, func() { cancel(nil) }
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	serverCtx := s.servers[server]
	if serverCtx == nil {
		next, end := context.WithCancel(context.Background()) //nolint:forbidigo // scoped to the server
		serverCtx = next
		server.RegisterOnShutdown(end)
		s.servers[server] = serverCtx //nolint:fatcontext // one per server
	}
	stop := context.AfterFunc(serverCtx, func() { cancel(errServerShutdown) })
	return ctx, func() { stop(); cancel(nil) }
}
