package browser

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
)

func TestRunStreams_ShowItemsByAttemptAsText(t *testing.T) {
	tokens, usage := scheduler.NewStream[string]("tokens"), scheduler.NewStream[map[string]int]("usage")
	next := make(chan struct{})
	chat := scheduler.NewJob[int]("chat", scheduler.Retry(scheduler.Backoff{Attempts: 2, Initial: time.Millisecond}))
	s, address := serve(t, console.Config{}, scheduler.WithFunc(chat, func(ctx context.Context, _ int) error {
		_, err := scheduler.Step(ctx, "answer", func(ctx context.Context) (int, error) {
			if scheduler.Current(ctx).Attempt() == 1 {
				return 0, errors.Join(tokens.Append(ctx, "Well, "), errors.New("connection lost"))
			}
			err := errors.Join(tokens.Append(ctx, "It is "), tokens.Append(ctx, "<b>fast</b>"), usage.Append(ctx, map[string]int{"words": 3}))
			select {
			case <-next:
			case <-t.Context().Done(): // the test failed early
			}
			return 0, errors.Join(err, tokens.Append(ctx, " enough."))
		})
		return err
	}))
	run := enqueue(t, s, chat, 1)

	p := open(t, address)
	p.visit("runs/" + run.ID().String())
	p.waitForText("It is <b>fast</b>")
	next <- struct{}{}
	p.waitFor(`[...document.querySelectorAll('.stream li')].map(li => li.textContent).join('|') ===
		'answer · Attempt 1|Well, |answer · Attempt 2|It is <b>fast</b> enough.'`, "both attempts")

	p.waitFor(`(select => select && (select.value = 'usage', select.dispatchEvent(new Event('change'))))(document.querySelector('.panel select'))`, "the list of streams")
	p.waitForText(`{"words":3}`)
}
