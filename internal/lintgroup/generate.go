// The ai module must not import this module's internal packages, so it uses a generated copy.
//go:generate sh -c "go run golang.org/x/tools/cmd/bundle@v0.54.0 -prefix= github.com/escapement-go/scheduler/internal/lintgroup >../../ai/internal/lintgroup/lintgroup_gen.go"

package lintgroup
