package cli_test

import (
	"context"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
)

func TestStream_FollowResumesWithoutDuplicates(t *testing.T) {
	words := scheduler.NewStream[string]("words")
	recite := scheduler.WithFunc(scheduler.NewJob[string]("recite"), func(ctx context.Context, text string) error {
		for word := range strings.FieldsSeq(text) {
			if err := words.Append(ctx, word); err != nil {
				return err
			}
			time.Sleep(5 * time.Second)
		}
		return nil
	})
	withServer(t, func(sh *shell) {
		id := sh.run(`runs enqueue recite '"one two three"'`, 0)
		server, requests := sh.handler, 0
		sh.handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if requests++; requests == 2 {
				w.WriteHeader(http.StatusBadGateway)
				return
			}
			ctx, cancel := context.WithTimeout(r.Context(), 3700*time.Millisecond) // a proxy's timeout
			defer cancel()
			server.ServeHTTP(w, r.WithContext(ctx))
		})
		sh.run("runs stream -f "+id+" words", 0, `\A0  -  1  "one"\n1  -  1  "two"\n2  -  1  "three"\n\z`)
		sh.run("runs stream --json --offset 2 "+id+" words", 0, `\A{"offset":2,.*"three"}\n\z`)
		sh.run("runs streams "+id, 0, `words +3`)
	}, recite)
}
