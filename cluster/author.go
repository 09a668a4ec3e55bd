package cluster

import (
	"context"

	"github.com/escapement-go/scheduler/store"
)

type auditAuthorContextKey struct{}

// By returns a context that attributes changes to a in the audit log. The caller
// must not modify a afterward.
func By(ctx context.Context, a *store.Author) context.Context {
	return context.WithValue(ctx, auditAuthorContextKey{}, a)
}

// AuthorOf returns the audit log author set by [By], or nil.
func AuthorOf(ctx context.Context) *store.Author {
	a, _ := ctx.Value(auditAuthorContextKey{}).(*store.Author)
	return a
}
