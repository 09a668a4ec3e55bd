// This file keeps these pages out of the module that users download.
module github.com/escapement-go/scheduler/docs/reference

go 1.26.0
