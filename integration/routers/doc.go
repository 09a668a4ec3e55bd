// Package routers tests the console under echo, gin and chi, and calls from Fiber's handlers.
package routers
