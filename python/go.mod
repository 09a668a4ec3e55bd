// This file keeps the Python package out of the Go module that users download.
module github.com/escapement-go/scheduler/python

go 1.26.0
