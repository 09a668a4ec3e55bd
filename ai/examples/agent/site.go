package main

import (
	"context"
	"embed"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log"
	"net/http"
	"strconv"
	"strings"

	"github.com/escapement-go/scheduler"
)

//go:embed page
var pageFiles embed.FS

// A site serves the web page and its API. It keeps no state, so any node could
// serve any chat.
type site struct{ s *scheduler.Scheduler }

func newSite(s *scheduler.Scheduler) http.Handler {
	page, _ := fs.Sub(pageFiles, "page") // the name is valid
	api, mux := site{s}, http.NewServeMux()
	mux.Handle("GET /", http.FileServerFS(page))
	mux.HandleFunc("POST /chats/{chat}/messages", api.say)
	mux.HandleFunc("POST /chats/{chat}/decisions", api.withRun(api.decide))
	mux.HandleFunc("POST /chats/{chat}/cancel", api.withRun(api.cancel))
	mux.HandleFunc("GET /chats/{chat}/views", api.withEvents(api.views))
	mux.HandleFunc("GET /chats/{chat}/tokens", api.withEvents(api.tokens))

	return http.NewCrossOriginProtection().Handler(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Security-Policy", "default-src 'self'; frame-ancestors 'none'")
		mux.ServeHTTP(w, r)
	}))
}

// withRun finds the run of the chat in the path.
func (a site) withRun(h func(http.ResponseWriter, *http.Request, scheduler.RunID)) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		run, err := Chat.Find(r.Context(), a.s, r.PathValue("chat"))
		if err != nil {
			respond(w, err)
			return
		}
		h(w, r, run.ID())
	}
}

// withEvents is like withRun for a handler that sends server-sent events. A page cannot
// read the status of such a response, so an unknown chat is reported as an event.
func (a site) withEvents(h func(*eventWriter, *http.Request, scheduler.RunID)) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		events, stop := startEvents(w)
		defer stop()
		run, err := Chat.Find(r.Context(), a.s, r.PathValue("chat"))
		if err == nil {
			h(events, r, run.ID())
		} else if errors.Is(err, scheduler.ErrNotFound) {
			err = events.send("event: end", "not available")
		}
		logUnlessDone(r.Context(), err)
	}
}

// say sends a message, and starts the chat if it is the first. The key makes it
// safe for the page to repeat the request.
func (a site) say(w http.ResponseWriter, r *http.Request) {
	var in struct{ Key, Text string }
	err := decode(w, r, &in)
	if err == nil {
		start := Chat.With(scheduler.None{}, scheduler.Unique(r.PathValue("chat")))
		_, _, err = Say.WithKey(in.Key).CallOrStart(r.Context(), a.s, start, in.Text)
	}
	respond(w, err)
}

// decide records the first decision on a call. A later one fails if it differs.
func (a site) decide(w http.ResponseWriter, r *http.Request, run scheduler.RunID) {
	var d Decision
	if err := decode(w, r, &d); err != nil {
		respond(w, err)
		return
	}
	if !strings.HasPrefix(d.ID, approvalPrefix(run)) { // the run would reject it only at its next approval
		respond(w, fmt.Errorf("the call belongs to a chat that has ended: %w", scheduler.ErrConflict))
		return
	}
	recorded, err := Decide.WithKey(d.ID).Call(r.Context(), a.s, run, d)
	if err == nil && recorded != d.Approved {
		err = fmt.Errorf("the call was already decided: %w", scheduler.ErrConflict)
	}
	respond(w, err)
}

func (a site) cancel(w http.ResponseWriter, r *http.Request, run scheduler.RunID) {
	respond(w, a.s.Cancel(r.Context(), run))
}

// views streams the chat's state, and finally how it ended. After an error, the
// browser reconnects.
func (a site) views(w *eventWriter, r *http.Request, run scheduler.RunID) {
	for view, err := range scheduler.Watch[View](r.Context(), a.s, run) {
		if err != nil || w.send("event: view", view) != nil {
			logUnlessDone(r.Context(), err)
			return
		}
	}
	ended, err := a.s.Get(r.Context(), run)
	if err == nil {
		err = w.send("event: end", ended.State.String())
	}
	logUnlessDone(r.Context(), err)
}

// tokens streams the model's text. A browser that reconnects sends the last ID that
// it received, and continues from there.
func (a site) tokens(w *eventWriter, r *http.Request, run scheduler.RunID) {
	offset, _ := strconv.ParseUint(r.Header.Get("Last-Event-ID"), 10, 62) // zero at first
	for item, err := range Tokens.Read(r.Context(), a.s, run, int64(offset)) {
		if err != nil || w.send(fmt.Sprint("id: ", item.Offset+1), item) != nil {
			logUnlessDone(r.Context(), err)
			return
		}
	}
	_ = w.send("event: end", nil) // nothing follows
}

func logUnlessDone(ctx context.Context, err error) {
	if err != nil && ctx.Err() == nil {
		log.Print(err)
	}
}

func decode(w http.ResponseWriter, r *http.Request, v any) error {
	if err := json.NewDecoder(http.MaxBytesReader(w, r.Body, 64<<10)).Decode(v); err != nil {
		return fmt.Errorf("decode request: %w: %w", err, scheduler.ErrInvalid)
	}
	return nil
}

func respond(w http.ResponseWriter, err error) {
	switch {
	case err == nil:
		w.WriteHeader(http.StatusNoContent)
	case errors.Is(err, scheduler.ErrNotFound):
		http.Error(w, err.Error(), http.StatusNotFound)
	case errors.Is(err, scheduler.ErrInvalid), errors.Is(err, scheduler.ErrRejected):
		http.Error(w, err.Error(), http.StatusBadRequest)
	case errors.Is(err, scheduler.ErrConflict), errors.Is(err, scheduler.ErrRunEnded):
		http.Error(w, err.Error(), http.StatusConflict)
	default:
		http.Error(w, err.Error(), http.StatusServiceUnavailable)
	}
}
