package docs_test

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/schedulertest"
)

var Tokens = scheduler.NewStream[string]("tokens")

var AnswerQuestion = scheduler.NewTask[string, string]("answer-question", scheduler.Timeout(time.Minute))

func askModel(context.Context, string) iter.Seq[string] {
	return strings.SplitAfterSeq("it depends\n", " ")
}

func answerQuestion(ctx context.Context, question string) (string, error) {
	var answer strings.Builder
	for token := range askModel(ctx, question) {
		if err := Tokens.Append(ctx, token); err != nil {
			return "", err
		}
		answer.WriteString(token)
	}
	return answer.String(), nil
}

func printTokens(ctx context.Context, s *scheduler.Scheduler, run scheduler.Future[string]) error {
	for item, err := range Tokens.Read(ctx, s, run.ID(), 0) {
		if err != nil {
			return err
		}
		fmt.Print(item.Value)
	}
	return nil
}

func TestStreams_ReaderDiscardsFailedAttempt(t *testing.T) {
	flaky := func(ctx context.Context, question string) (string, error) {
		if scheduler.Current(ctx).Attempt() == 1 {
			return "", errors.Join(Tokens.Append(ctx, "well, "), errors.New("connection lost"))
		}
		return answerQuestion(ctx, question)
	}
	schedulertest.Run(t, func(t *testing.T, test *schedulertest.Scheduler) {
		ctx, s := t.Context(), test.Scheduler
		run, err := AnswerQuestion.Enqueue(ctx, s, "Is it fast?")
		if err != nil {
			t.Fatal(err)
		}

		kept := make(map[string][]scheduler.FollowedItem[string])
		for item, err := range Tokens.Follow(ctx, s, run.ID(), 0) {
			if err != nil {
				t.Fatal(err)
			}
			items := kept[item.Step]
			if n := len(items); n > 0 && (items[n-1].Run != item.Run || items[n-1].Attempt != item.Attempt) {
				items = slices.DeleteFunc(items, func(old scheduler.FollowedItem[string]) bool {
					return old.Offset >= item.Checkpoint
				})
			}
			kept[item.Step] = append(items, item)
		}
		var text []byte
		for _, item := range kept[""] {
			text = append(text, item.Value...)
		}
		if err := printTokens(ctx, s, run); err != nil || string(text) != "it depends\n" {
			t.Errorf("read %q, %v; want the second attempt's answer", text, err)
		}
	}, scheduler.WithEdition(2027), apitest.ProductionRetention, scheduler.WithHandler(AnswerQuestion, flaky))
}
