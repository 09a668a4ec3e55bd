package site

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"slices"

	"github.com/escapement-go/scheduler/internal/format"
	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/store"
)

// The replicated record that holds a site's identity.
const (
	recordSpace = format.SiteRecordSpace
	identityKey = "identity"
)

// An identity is the site's side of a [store.SiteBinding].
type identity struct {
	Name    string `json:"name"`
	Epoch   uint64 `json:"epoch"`
	Token   uint64 `json:"token,string"`
	Pending bool   `json:"pending,omitzero"` // the hub has not acknowledged the epoch
	Suffix  string `json:"suffix,omitzero"`  // of the cluster ID; see [Link.rejoin]
}

// open presents a new epoch to the hub. A pending epoch must be repeated first, since the
// hub may have stored it. That alone proves nothing, because a clone would have it too.
func (l *Link) open(ctx context.Context, profile store.OpenSession, attached bool) (Session, error) {
	if err := l.checkRole(ctx); err != nil {
		return Session{}, err
	}
	for {
		token := rand.Uint64() | 1
		id, err := l.updateIdentity(ctx, func(id *identity) {
			if !id.Pending {
				*id = identity{Name: id.Name, Suffix: id.Suffix, Epoch: id.Epoch + 1, Token: token, Pending: true}
			}
		})
		if err != nil {
			return Session{}, err
		}

		profile.Site = &store.SiteBinding{Cluster: l.Node.Replica.Meta().Cluster + id.Suffix, Epoch: id.Epoch, Token: id.Token}
		ses, err := l.Transport.Open(ctx, &OpenRequest{OpenSession: profile, Attached: attached, Refused: l.refused})
		refusal, refused := errors.AsType[Refusal](err)
		l.refused = refused && refusal != Connected
		if refusal == Superseded && format.SiteRestores.Open(l.Node.Replica) {
			return Session{}, cmp.Or(l.rejoin(ctx, id), errRejoining)
		}
		if err != nil {
			return Session{}, err
		}

		_, err = l.updateIdentity(ctx, func(stored *identity) { stored.Pending = stored.Pending && stored.Epoch != id.Epoch })
		if err != nil || id.Token == token {
			return ses, err
		}
	}
}

var errRejoining = errors.New("the restored site is rejoining its hub")

// rejoin gives a restored disk an identity of its own, as restoring a backup would. It can
// then take the free name, while the copy that the hub removed stays refused.
func (l *Link) rejoin(ctx context.Context, refused identity) error {
	if err := l.cancelCopies(ctx); err != nil { // the removal failed their runs
		return err
	}
	_, err := l.updateIdentity(ctx, func(id *identity) {
		if *id == refused { // otherwise the request was a former leader's
			id.Suffix = fmt.Sprintf("-%x", rand.Uint64())
		}
	})
	return err
}

func (l *Link) checkRole(ctx context.Context) error {
	for ses := range node.Walk(l.Node, (*store.State).Sessions) {
		if ses.Site != nil {
			return fmt.Errorf("site %q is attached to this cluster, and %w", ses.Node, errBothRoles)
		}
	}
	return l.Node.Replica.RequireLevel(ctx, format.Sites.Level(), "attaching to a hub")
}

func (l *Link) updateIdentity(ctx context.Context, change func(*identity)) (id identity, err error) {
	err = l.Node.Replica.UpdateRecord(ctx, recordSpace, identityKey, func(old []byte) ([]byte, error) {
		id = identity{Name: l.Node.Site()}
		if old != nil {
			if err := json.Unmarshal(old, &id); err != nil {
				return nil, fmt.Errorf("decode the site's identity: %w", err)
			}
		}
		if id.Name != l.Node.Site() && len(l.leases()) > 0 { // the hub would discard their outcomes
			return nil, fmt.Errorf("the site still holds runs under the name %q; use that name until they are reported: %w", id.Name, store.ErrInvalid)
		}
		id.Name = l.Node.Site()
		change(&id)
		return json.Marshal(id)
	})
	return id, err
}

// profile describes the site as one worker, with the tasks and resources of all of its own.
func (l *Link) profile() store.OpenSession {
	tasks := make(map[string]bool)
	resources := make(map[string]uint32)
	for ses := range node.Walk(l.Node, (*store.State).Sessions) {
		if ses.Ended {
			continue
		}
		for _, task := range ses.Tasks {
			if runspec.CheckUnreservedName("task", task) == nil {
				tasks[task] = true
			}
		}
		for _, r := range ses.Resources {
			resources[r.Name] = min(resources[r.Name]+r.N, math.MaxInt32)
		}
	}

	p := store.OpenSession{
		Node: l.Node.Site(), Slots: uint32(max(l.Capacity, 1)), Labels: l.Labels,
		Tasks: slices.Sorted(maps.Keys(tasks)), Defaults: new(store.SetDefaults),
	}
	for _, name := range slices.Sorted(maps.Keys(resources)) {
		p.Resources = append(p.Resources, store.Use{Name: name, N: resources[name]})
	}
	for _, task := range p.Tasks {
		if d := l.Node.Replica.TaskDefaults(task); d != nil {
			own := *d
			own.Handler = nil // releases are compared at the site
			p.Defaults.Tasks = append(p.Defaults.Tasks, own)
			p.Uses = append(p.Uses, runspec.TemplateOf(d).Queue)
		}
	}
	return p
}
