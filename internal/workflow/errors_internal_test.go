package workflow

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"syscall"
	"testing"
)

// Runs in flight depend on these encodings.
func TestMarkers_KeepStoredFormat(t *testing.T) {
	got, err := json.Marshal(stepFailureRecord{Error: recordError(&fs.PathError{Op: "read", Path: "a", Err: io.EOF}), Value: []byte("1")})
	const want = `{"error":{"type":"*fs.PathError","text":"read a: EOF","fields":{"Op":"read","Path":"a"},` +
		`"wraps":[{"type":"*errors.errorString","text":"EOF"}]},"value":1}`
	if string(got) != want || err != nil {
		t.Errorf("record = %s, %v, want %s", got, err, want)
	}
	if got, want := failedWaitName("pay", 2), "$wait pay #2"; got != want {
		t.Errorf("name = %q, want %q", got, want)
	}
}

type codeError int

func (codeError) Error() string          { return "code" }
func (e codeError) Is(target error) bool { return e == 1 && target == io.EOF }

type kindError struct {
	kind   error
	detail struct{ status int }
	client *struct{ token string }
}

func (*kindError) Error() string { return "kind" }

func (e *kindError) Is(target error) bool {
	return target == e.kind || e.detail.status == 404 && target == io.EOF
}

type embeddingError struct{ *kindError }

func TestRecordedError_CallsCustomIsMethods(t *testing.T) {
	notFound := &kindError{detail: struct{ status int }{404}, client: &struct{ token string }{"secret"}}
	for _, original := range []error{
		codeError(1), codeError(2), notFound, &kindError{kind: io.ErrClosedPipe}, embeddingError{notFound}, errors.Join(notFound),
	} {
		replayed := new(serializedError)
		data, err := json.Marshal(recordError(original))
		if err = errors.Join(err, json.Unmarshal(data, replayed)); err != nil || bytes.Contains(data, []byte("secret")) {
			t.Fatalf("record = %s, %v, want one without the token", data, err)
		}
		for _, target := range []error{io.EOF, io.ErrClosedPipe, fs.ErrExist} {
			if got, want := errors.Is(replayed, target), errors.Is(original, target); got != want {
				t.Errorf("errors.Is(%s, %v) = %v, want %v", data, target, got, want)
			}
		}
	}
}

func TestRecordedError_ReadsStoredMatcher(t *testing.T) {
	const stored = `{"type":"*workflow.kindError","text":"kind",` +
		`"matcher":{"package":"github.com/escapement-go/scheduler/internal/workflow","fields":{".detail.status":404}}}`
	replayed := new(serializedError)
	if err := json.Unmarshal([]byte(stored), replayed); err != nil || !errors.Is(replayed, io.EOF) {
		t.Errorf("stored error does not match io.EOF: %v", err)
	}
}

// A listError exposes its elements only through Is, like a Kubernetes aggregate.
type listError []error

func (listError) Error() string { return "list" }

func (e listError) Is(target error) bool {
	return slices.ContainsFunc(e, func(err error) bool { return errors.Is(err, target) })
}

// A chainError exposes its first element through Is and As, and unwraps to the
// rest, like the errors of hashicorp/go-multierror.
type chainError []error

func (chainError) Error() string          { return "chain" }
func (e chainError) Is(target error) bool { return errors.Is(e[0], target) }
func (e chainError) As(target any) bool   { return errors.As(e[0], target) }

func (e chainError) Unwrap() error {
	if len(e) == 1 {
		return nil
	}
	return e[1:]
}

// A causeError exposes its cause only through Is.
type causeError struct{ cause, ignored error }

func (causeError) Error() string          { return "cause" }
func (e causeError) Is(target error) bool { return errors.Is(e.cause, target) }

func TestRecordedError_MatchesErrorsBehindIsAndAsMethods(t *testing.T) {
	missing := &fs.PathError{Op: "open", Path: "a", Err: syscall.ENOENT}
	cyclic := make(listError, 2)
	cyclic[0], cyclic[1] = io.EOF, &kindError{kind: cyclic}
	for name, original := range map[string]error{
		"list":      listError{io.ErrClosedPipe, nil, fmt.Errorf("read: %w", io.EOF), missing},
		"nested":    listError{listError{codeError(1)}, io.ErrClosedPipe},
		"chain":     chainError{io.ErrClosedPipe, missing, codeError(1)},
		"long":      append(slices.Repeat(chainError{io.ErrClosedPipe}, 20), codeError(1)),
		"cause":     causeError{cause: codeError(1), ignored: io.ErrClosedPipe},
		"ignored":   causeError{cause: io.ErrClosedPipe, ignored: codeError(1)},
		"cyclic":    cyclic,
		"no causes": listError{},
	} {
		t.Run(name, func(t *testing.T) {
			replayed := new(serializedError)
			data, err := json.Marshal(recordError(original))
			if err = errors.Join(err, json.Unmarshal(data, replayed)); err != nil {
				t.Fatal(err)
			}
			for _, target := range []error{io.EOF, io.ErrClosedPipe, fs.ErrNotExist, fs.ErrExist} {
				if got, want := errors.Is(replayed, target), errors.Is(original, target); got != want {
					t.Errorf("errors.Is(%v) = %v, want %v", target, got, want)
				}
			}
			got, _ := errors.AsType[*fs.PathError](replayed)
			if want, _ := errors.AsType[*fs.PathError](original); fmt.Sprint(got) != fmt.Sprint(want) {
				t.Errorf("errors.As = %v, want %v", got, want)
			}
		})
	}
}
