package site

import (
	"context"
	"fmt"

	"github.com/escapement-go/scheduler/internal/node"
	nodeerr "github.com/escapement-go/scheduler/internal/node/nodeerr"
	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/internal/site/sitestatus"
	"github.com/escapement-go/scheduler/store"
)

// A Refusal is a hub's reason not to open a site's session. Its values are part of the protocol.
type Refusal string //nolint:errname // also a protocol value

// The reasons for a refusal.
const (
	Removed    Refusal = "removed"
	NameTaken  Refusal = "name_taken"
	Cloned     Refusal = "cloned"
	Superseded Refusal = "superseded" // see [Link.rejoin]
	Connected  Refusal = "connected"  // normal for a few seconds after a connection breaks
)

// Error implements error.
func (r Refusal) Error() string {
	switch r {
	case Removed:
		return `the site was removed from the hub; to attach it again, stop it and start it on the directory that "escapement recover DATA_DIR NEW_DIR" creates, or give it another name or an empty data directory`
	case NameTaken:
		return "the name belongs to a site with other data, as after a wipe or restore; remove that site from the hub, or use another name"
	case Cloned:
		return "another copy of the site's data directory has connected since; stop this copy or, if it was restored and replaces the other, remove the site from the hub so that it can rejoin"
	case Superseded:
		return "the site's disk was restored; upgrade all of its nodes so that it can rejoin"
	case Connected:
		return "the site is already connected"
	}
	return "the hub refused the site: " + string(r)
}

var refusals = map[store.Code]Refusal{
	store.CodeSessionGone: Removed, store.CodeConflict: NameTaken, store.CodeStale: Cloned, store.CodeOverlap: Connected,
	store.CodeOutdated: Superseded,
}

// errBothRoles rejects a cluster that is configured as a site and as a hub.
var errBothRoles = fmt.Errorf("a site cannot also be a hub: %w", store.ErrInvalid)

// An OpenRequest describes a site to its hub.
type OpenRequest struct {
	store.OpenSession
	Attached bool // the sender holds the session's current connection
	Refused  bool // the sender's previous request was refused, so this is not a delayed duplicate
}

// A Hub serves sites on one node. It is safe for concurrent use.
type Hub struct {
	node   *node.Node
	files  *fileServer
	unused *unusedFileCheck
}

// NewHub returns a hub that serves the schedule files in a directory, which may be "".
func NewHub(n *node.Node, schedules string) *Hub {
	if n.Site() != "" {
		n.Logger().Error("cannot accept sites", keyError, errBothRoles)
	}
	files := &fileServer{dir: schedules}
	unused := &unusedFileCheck{node: n, dir: schedules}
	n.AddHealthCheck(unused.problems)
	return &Hub{node: n, files: files, unused: unused}
}

// Open opens or updates a site's session and returns its ID. Errors include a [Refusal].
func (h *Hub) Open(ctx context.Context, q *OpenRequest) (uint64, error) {
	if h.node.Site() != "" {
		return 0, errBothRoles
	}
	if err := h.node.Replica.AwaitAllWrites(ctx); err != nil {
		return 0, err
	}

	var current store.Session
	var code store.Code
	h.node.Replica.View(func(st *store.State) {
		current, _ = st.Site(q.Node)
		code = st.CheckSite(q.Node, q.Site)
	})
	if code != store.OK { // a refused site retries forever, so this must not reach the log
		refusal := refusals[code]
		if q.Refused && refusal != Superseded { // that site is about to rejoin
			r := &sitestatus.Refusal{Site: q.Node, Reason: string(refusal), Text: refusal.Error(), Session: current.ID}
			_, _ = h.node.Sites.Update(ctx, &node.SiteUpdate{Refusal: r}) // the site repeats its request
		}
		return 0, refusal
	}

	if current.ID != 0 && !q.Attached {
		connected, err := h.node.Peers.Connected(ctx, current.ID)
		if err != nil {
			return 0, err
		}
		q.Site.Contested = connected
	}

	q.Worker = true
	q.Labels = runspec.ReplaceLabel(q.Labels, store.SiteLabel, q.Node)
	h.keepDefaultLabels(q.Defaults)
	q.Defaults = h.node.Replica.StorableDefaults(ctx, q.Defaults)
	res, err := h.node.Replica.Raft().Repeat(ctx, store.Command{Kind: store.KindOpenSession, Open: &q.OpenSession})
	if err != nil {
		return 0, nodeerr.CallError(err)
	}
	if res.Code != store.OK {
		return 0, refusals[res.Code]
	}
	return res.N, nil
}

// Sync passes the status of the named site to the leader, and returns this node's copy of
// its schedule file and deletions. It writes to the log only for progress with those.
func (h *Hub) Sync(ctx context.Context, site string, q *SyncRequest) (SyncResponse, error) {
	status, err := sitestatus.Decode(q.Status)
	if err != nil {
		return SyncResponse{}, err
	}
	report := &sitestatus.Report{Session: q.Session.ID, Received: h.node.Replica.Clock().Now().UTC(), ClockOffset: q.ClockOffset, Status: status}
	interval, err := h.node.Sites.Update(ctx, &node.SiteUpdate{Site: site, Report: report})
	if err != nil {
		return SyncResponse{}, err
	}

	var deletions []*store.SiteDeletion
	if q.Deleted != nil {
		deletions, err = h.exchangeDeletions(ctx, site, q.Session.ID, q.Deleted)
		if err != nil {
			return SyncResponse{}, err
		}
	}

	h.unused.refresh()
	file, err := h.files.fetch(ctx, site, q.FileVersion)
	if err != nil {
		file = File{Error: err.Error()}
	}
	return SyncResponse{Resend: interval == 0, PollInterval: interval, File: file, Deletions: deletions}, ctx.Err()
}

// keepDefaultLabels replaces the labels in a site's task defaults, which select among its
// own workers, with those that the task has at the hub.
func (h *Hub) keepDefaultLabels(set *store.SetDefaults) {
	for i := 0; set != nil && i < len(set.Tasks); i++ {
		d := &set.Tasks[i]
		d.Spec = runspec.TemplateOf(d).Spec
		d.Spec.Labels = defaultLabels(h.node, d.Task)
	}
}

func defaultLabels(n *node.Node, task string) []store.Pair {
	if d := n.Replica.TaskDefaults(task); d != nil && d.Spec != nil {
		return d.Spec.Labels
	}
	return nil
}
