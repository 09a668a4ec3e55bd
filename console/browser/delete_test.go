package browser

import (
	"context"
	"errors"
	"testing"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
)

func TestRuns_DeleteAndPurge(t *testing.T) {
	for _, tt := range []struct{ lang, remove, confirm, deleted, all, confirmAll, deletedAll, purgeNow, purge, purged, audit string }{
		{"en", "Delete …", "Delete run", "Run deleted", "Delete all …", "Delete 2 runs", "2 runs deleted", "Purge now …", "Purge", "purged from every node", "delete run"},
		{"zh", "删除…", "删除运行", "运行已删除", "全部删除…", "删除 2 个运行", "已删除 2 个运行", "立即清除…", "清除", "已从所有节点清除", "删除运行"},
	} {
		t.Run(tt.lang, func(t *testing.T) {
			invoice := scheduler.NewJob[string]("invoice")
			s, address := serve(t, console.Config{AllowDelete: true}, scheduler.WithFunc(invoice, func(context.Context, string) error { return nil }))
			runs := enqueueMany(t, s, invoice, []string{"a", "b", "c"}, scheduler.ForTenant("acme"))
			other := enqueue(t, s, invoice, "d")
			await(t, s, append(runs, other)...)

			p := open(t, address)
			p.visit("runs/" + runs[0].ID().String() + "?lang=" + tt.lang)
			p.press(tt.remove)
			p.press(tt.confirm)
			p.waitForText(tt.deleted)

			p.visit("runs?tenant=acme&lang=" + tt.lang)
			p.press(tt.all)
			p.press(tt.confirmAll)
			p.waitForText(tt.deletedAll)
			p.press(tt.purgeNow)
			p.press(tt.purge)
			p.waitForText(tt.purged)
			p.visit("audit?lang=" + tt.lang)
			p.waitForText(tt.audit + " tenant=acme")

			for _, run := range runs {
				if _, err := s.Get(t.Context(), run.ID()); !errors.Is(err, scheduler.ErrNotFound) {
					t.Errorf("Get of a deleted run: got %v, want ErrNotFound", err)
				}
			}
			if _, err := s.Get(t.Context(), other.ID()); err != nil {
				t.Errorf("Get of another tenant's run: %v", err)
			}
		})
	}
}
