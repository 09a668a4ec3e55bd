// The ai module is versioned separately and must not import this module's
// internal packages, so it uses a generated copy. Bundle's -o flag would add a
// directive to the copy that cannot run there.
//go:generate sh -c "go run golang.org/x/tools/cmd/bundle@v0.54.0 -prefix= github.com/escapement-go/scheduler/internal/httpbind >../../ai/internal/httpbind/httpbind_gen.go"

package httpbind
