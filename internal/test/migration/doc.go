// Package migration holds the options that the guides in docs/from print. The
// tests in that directory check their outcomes, and those in bench/peers compare
// them with the libraries whose behavior they reproduce.
package migration
