// Package trailer finds the trailer of a payload: whitespace after the JSON value,
// in which the Python package records the value's types. Nodes store and deliver
// it without interpreting it, and hide it from Go applications.
package trailer

import "bytes"

// end distinguishes a trailer from ordinary whitespace. It is stored in payloads.
const end = "\r\t\r\t"

// Strip returns payload without its trailer. The result shares payload's memory.
func Strip(payload []byte) []byte {
	if !bytes.HasSuffix(payload, []byte(end)) {
		return payload
	}
	n := len(bytes.TrimRight(payload, " \t\n\r"))
	return payload[:n:n]
}

// Of returns payload's trailer, which may be empty.
func Of(payload []byte) []byte { return payload[len(Strip(payload)):] }
