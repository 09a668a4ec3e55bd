package workflow

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"io/fs"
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
		replayed := new(recordedError)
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
	replayed := new(recordedError)
	if err := json.Unmarshal([]byte(stored), replayed); err != nil || !errors.Is(replayed, io.EOF) {
		t.Errorf("stored error does not match io.EOF: %v", err)
	}
}
