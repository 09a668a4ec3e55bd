package node

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/escapement-go/scheduler/store"
)

// auditReload records how set differs from previous in the audit log. change must be the
// session's current registration.
func (t *FeedTarget) auditReload(ctx context.Context, change store.SetDefaults, previous, set *HandlerSet) error {
	var edits []string
	for task, definition := range set.Definitions {
		if old, ok := previous.Definitions[task]; !ok {
			edits = append(edits, "added "+task)
		} else if old != definition {
			edits = append(edits, "changed "+task)
		}
	}
	for task := range previous.Definitions {
		if _, ok := set.Definitions[task]; !ok {
			edits = append(edits, "removed "+task)
		}
	}
	if len(edits) == 0 {
		return nil
	}
	slices.Sort(edits)

	change.Session, change.Update = t.Session(), new(*change.Update)
	change.Update.Reload = fmt.Sprintf("%.1000s", strings.Join(edits, ", "))
	if err := t.Register(ctx, &change); !errors.Is(err, store.ErrFormatLevel) {
		return err
	}
	return nil
}
