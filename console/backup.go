package console

import (
	"fmt"
	"io"
	"net/http"
	"sync"
	"time"

	"github.com/escapement-go/scheduler"
)

type backupHTTPHandler struct {
	sched    *scheduler.Scheduler
	shutdown *serverShutdownWatcher
	active   sync.Mutex // allows one download at a time, since each is staged on disk
}

var errBackupDisabled = fmt.Errorf("%w: backup downloads require --console-allow-backup (in Go, Config.AllowBackup)", errForbidden)

func (h *backupHTTPHandler) download(q *apiRequest, _ noContent) (*streamResponse, error) {
	if !q.scope.unrestricted() {
		return nil, fmt.Errorf("%w: downloading a backup requires access to all tenants and queues", errForbidden)
	}
	for _, action := range []Action{ReadInput, ReadAudit} { // a backup contains both
		if err := q.authorize(action, Target{}); err != nil {
			return nil, err
		}
	}
	if internals.Node(h.sched).BasicHealth().Volatile {
		return nil, fmt.Errorf("%w: a backup requires WithDataDir", scheduler.ErrConflict)
	}
	if !h.active.TryLock() {
		return nil, fmt.Errorf("%w: another backup download is in progress", errTooManyRequests)
	}
	q.cleanups = append(q.cleanups, h.active.Unlock)

	// The audit log would need a leader, and backups must work without one.
	internals.Node(h.sched).Logger().Info("backup download started", keyUser, q.user, keyFrom, q.clientHost)

	write := func(w io.Writer, flush func() error) error {
		ctx, cancel := h.shutdown.watch(q.http)
		defer cancel()

		body := &writeDetectingWriter{w: w}
		err := h.sched.Backup(ctx, body)
		switch {
		case err == nil:
			return flush()
		case body.written:
			panic(http.ErrAbortHandler) // so that a partial download does not look complete
		}
		q.w.Header().Del("Content-Disposition")
		toProblem(err).write(q.w)
		return err
	}
	name := "escapement-" + time.Now().UTC().Format("20060102T150405Z") + ".backup"
	return &streamResponse{mediaType: "application/octet-stream", filename: name, write: write}, nil
}

type writeDetectingWriter struct {
	w       io.Writer
	written bool
}

func (d *writeDetectingWriter) Write(data []byte) (int, error) {
	d.written = true
	return d.w.Write(data)
}
