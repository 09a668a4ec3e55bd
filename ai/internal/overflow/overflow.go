// Package overflow defines the error with which package ai/openai reports to
// package ai that a request exceeded the model's context window.
package overflow

// Error is a server's rejection of a request that is too long. Counts that the
// server did not report are zero.
type Error struct {
	Window int // size of the context window in tokens
	Prompt int // tokens in the rejected prompt
}

func (*Error) Error() string { return "the request exceeds the model's context window" }
