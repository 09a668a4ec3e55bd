// This file keeps the pictures out of the module that users download.
module github.com/escapement-go/scheduler/docs/pictures

go 1.26.0
