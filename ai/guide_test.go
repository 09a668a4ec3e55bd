package ai_test

import (
	"context"

	"github.com/escapement-go/scheduler/ai"
)

// This compiles a snippet of docs/advisor.md.
var _ = func(ctx context.Context, advisor *ai.Advisor, id, user string, confirm func(string, []ai.Change) bool) error {
	p, err := advisor.Proposal(ctx, id)
	if err != nil {
		return err
	}
	if confirm(p.Why, p.Changes) { // show it to the approver
		_, err = advisor.Approve(ctx, p.ID, p.Digest, user) // the digest identifies what was shown
	}
	return err
}
