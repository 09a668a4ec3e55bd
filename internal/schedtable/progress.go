package schedtable

import "context"

type progressKey struct{}

// WithMigrationProgress returns a context with which a backend's maintenance calls report while
// it moves schedules to pages. The last call has done equal to total.
func WithMigrationProgress(ctx context.Context, report func(done, total int)) context.Context {
	return context.WithValue(ctx, progressKey{}, report)
}

// ReportMigration calls the function of [WithMigrationProgress], if ctx has one.
func ReportMigration(ctx context.Context, done, total int) {
	if report, ok := ctx.Value(progressKey{}).(func(done, total int)); ok {
		report(done, total)
	}
}
