package service

import (
	"errors"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/internal/setting"
)

func TestEnv_RelabelsOnlyItsOwnSettings(t *testing.T) {
	fromCode := []scheduler.Option{scheduler.WithDataDir(t.TempDir()), console.WithWebhook(console.Webhook{}), scheduler.WithOnFailed(nil)}
	_, unchanged := scheduler.New(fromCode...)
	_, err := scheduler.New(append(fromCode, scheduler.WithBackups(t.TempDir(), time.Hour, 0))...)

	env := &Env{Getenv: func(string) string { return "" }, Flags: map[string]string{"BACKUP_KEEP": "0"}}
	got := setting.Relabel(err, env)
	want := unchanged.Error() + "\n--backup-keep must be at least 1, got 0: invalid"
	if got.Error() != want || !errors.Is(got, scheduler.ErrInvalid) {
		t.Errorf("got %q, want ErrInvalid with %q", got, want)
	}
}
