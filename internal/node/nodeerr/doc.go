// Package node declares the errors that the packages of a node share, and converts
// command results and storage failures to them. Import it as nodeerr.
//
// Its name differs from its directory because type names such as *node.OverloadedError
// are visible: spans report them as error.type, and workflows store them with errors.
package node
