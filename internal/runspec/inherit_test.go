package runspec_test

import (
	"errors"
	"reflect"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/store"
)

var ignoreEncoding = cmpopts.IgnoreUnexported(store.Spec{})

// A new field of Spec must be inherited too.
func TestInherit_TakesEveryUnsetOption(t *testing.T) {
	for field := range reflect.TypeFor[store.Spec]().Fields() {
		if !field.IsExported() || slices.Contains([]string{"Task", "Zone", "Own", "Assumed", "AssumedEntries", "Caller", "ChosenAttempts", "LiftedAttempts"}, field.Name) {
			continue
		}
		want := new(runspec.Default("task"))
		switch value := reflect.ValueOf(want).Elem().FieldByIndex(field.Index); {
		case value.Kind() == reflect.Bool:
			value.SetBool(true)
		case value.Kind() == reflect.String:
			value.SetString("x")
		case value.Kind() == reflect.Slice:
			value.Set(reflect.MakeSlice(value.Type(), 1, 1))
		case value.CanInt():
			value.SetInt(2)
		case value.CanUint():
			value.SetUint(2)
		default:
			want.Retry.Initial, want.Retry.Attempts = 5, 3
		}
		if _, err := runspec.Resolve(want, 0); err != nil {
			t.Fatal(err)
		}

		got, err := runspec.Inherit(new(runspec.Default("task")), store.Inherits, &store.TaskDefaults{Task: "task", Spec: want})
		if diff := cmp.Diff(want, got, ignoreEncoding); err != nil || diff != "" {
			t.Errorf("%s: %v (-want +got):\n%s", field.Name, err, diff)
		}
	}
}

func TestInherit_KeepsSetOptions(t *testing.T) {
	declared := runspec.Default("task")
	declared.Queue, declared.Priority, declared.Retry.Attempts, declared.Timeout, declared.Tenant = "q", store.High, 3, 5, "acme"
	declared.Labels, declared.Uses = []store.Pair{{Key: "a", Value: "1"}, {Key: "b", Value: "1"}}, []store.Use{{Name: "gpu", N: 1}}
	defaults := &store.TaskDefaults{Task: "task", Spec: &declared}

	own := runspec.Default("task")
	own.Timeout, own.Labels = 7, []store.Pair{{Key: "b", Value: "2"}}
	got, err := runspec.Inherit(&own, store.Inherits|store.OwnQueue|store.OwnPriority|store.OwnRetry|store.OwnUses|store.OwnIdentity, defaults)
	want := own
	want.Labels = []store.Pair{{Key: "a", Value: "1"}, {Key: "b", Value: "2"}}
	if diff := cmp.Diff(&want, got, ignoreEncoding); err != nil || diff != "" {
		t.Errorf("%v (-want +got):\n%s", err, diff)
	}

	declared.AtMostOnce = true
	_, err = runspec.Inherit(&own, store.Inherits|store.OwnRetry|store.OwnAttempts, defaults)
	if _, ok := errors.AsType[*runspec.OptionConflictError](err); !ok {
		t.Errorf("several attempts of an at-most-once task: got %v, want a conflict", err)
	}
}
