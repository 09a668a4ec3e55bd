// Command demo simulates a shop on a three-node cluster and prints the address of
// its web console. "make demo" runs the same shop with the advisor.
//
//	go run ./examples/demo
//
// Ctrl-C stops it and deletes its data. With -once, it processes one order and exits.
package main

import "github.com/escapement-go/scheduler/examples/demo/shop"

func main() { shop.Main(nil) }
