package service

import (
	"context"
	"errors"
	"log/slog"
	"strings"
	"testing"

	"github.com/escapement-go/scheduler/internal/test/apitest"
)

func TestRetryLoad_DoesNotLogCancellationAsRejection(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()

	var log strings.Builder
	err := retryLoad(ctx, slog.New(slog.NewTextHandler(&log, nil)), func(ctx context.Context) error {
		cancel()
		return ctx.Err()
	})
	apitest.WantEqual(t, "canceled", errors.Is(err, context.Canceled), true)
	apitest.WantEqual(t, "log", log.String(), "")
}
