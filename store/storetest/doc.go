// Package storetest provides a conformance suite for storage backends and a seeded
// generator of commands.
package storetest
