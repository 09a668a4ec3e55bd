// The ai module is versioned separately and must not import this module's
// internal packages, so it uses a generated copy. Bundle's -o flag would add a
// directive to the copy that cannot run there.
//go:generate sh -c "go run golang.org/x/tools/cmd/bundle@v0.54.0 -prefix= -import github.com/escapement-go/scheduler/internal/textparse=github.com/escapement-go/scheduler/ai/internal/textparse github.com/escapement-go/scheduler/internal/httpbind >../../ai/internal/httpbind/httpbind_gen.go"
//go:generate sh -c "go run golang.org/x/tools/cmd/bundle@v0.54.0 -prefix= -pkg textparse -dst ../textparse github.com/escapement-go/scheduler/internal/textparse >../../ai/internal/textparse/textparse_gen.go"

package httpbind
