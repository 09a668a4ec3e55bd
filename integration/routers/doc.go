// Package routers tests the console under echo, gin and chi.
package routers
