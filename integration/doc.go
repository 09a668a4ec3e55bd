// Package integration tests the scheduler with third-party libraries that
// applications use, such as routers and dependency injection frameworks.
// Each subject has a package below this one.
//
// It is a separate module, so that users of the scheduler depend on none of them.
package integration
